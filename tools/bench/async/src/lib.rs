//! The workloads, and the code that runs unchanged on every simulator. Each client is a node. It sends 64 bytes to one
//! server, waits for the echo, pauses and repeats.

use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::time::Duration;
use std::{env, fs, io};

use tokio::io::{AsyncRead, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _};

pub const PORT: u16 = 9000;
pub const LATENCY: Duration = Duration::from_millis(5);
/// The clients wait this long for the server to listen.
pub const HEAD_START: Duration = Duration::from_millis(10);

pub type Payload = [u8; 64];

#[derive(Clone, Copy)]
pub struct Workload {
    pub name: &'static str,
    /// Whether the bytes travel over TCP. Otherwise they are the simulator's messages or datagrams.
    pub is_stream: bool,
    pub clients: u32,
    pub pause: Duration,
    /// The simulated time of one seed.
    pub duration: Duration,
}

pub const WORKLOADS: [Workload; 6] = [
    workload("TCP, busy", true, 4, 0, 20_000),
    workload("TCP, 50 clients", true, 50, 40, 10_000),
    workload("TCP, mostly idle", true, 4, 1_000, 60_000),
    workload("TCP, short runs", true, 4, 0, 205),
    workload("messages, busy", false, 4, 0, 20_000),
    workload("messages, mostly idle", false, 4, 1_000, 60_000),
];

const fn workload(
    name: &'static str,
    is_stream: bool,
    clients: u32,
    pause_ms: u64,
    duration_ms: u64,
) -> Workload {
    let (pause, duration) = (Duration::from_millis(pause_ms), Duration::from_millis(duration_ms));
    Workload { name, is_stream, clients, pause, duration }
}

static ROUND_TRIPS: AtomicU64 = AtomicU64::new(0);

impl Workload {
    /// The workload whose index is this program's argument.
    pub fn chosen() -> Workload {
        WORKLOADS
            [env::args().nth(1).and_then(|index| index.parse::<usize>().ok()).expect("a workload's index")]
    }

    /// The round trips of one seed, if nothing but the network and the pauses takes time.
    pub fn round_trips(&self) -> f64 {
        f64::from(self.clients) * self.duration.div_duration_f64(2 * LATENCY + self.pause)
    }

    /// A client's loop. `exchange` sends a payload and returns its echo.
    pub async fn ask<T, F: Future<Output = io::Result<(T, Payload)>>, S: Future>(
        self,
        mut link: T,
        exchange: impl Fn(T, Payload) -> F,
        sleep: impl Fn(Duration) -> S,
    ) -> io::Result<()> {
        for number in (0..=u8::MAX).cycle() {
            let echo;
            (link, echo) = exchange(link, [number; 64]).await?;
            assert_eq!(echo, [number; 64]);
            ROUND_TRIPS.fetch_add(1, Relaxed);
            if !self.pause.is_zero() {
                sleep(self.pause).await;
            }
        }
        Ok(())
    }
}

pub async fn exchange<S: AsyncRead + AsyncWrite + Unpin>(
    mut stream: S,
    mut payload: Payload,
) -> io::Result<(S, Payload)> {
    stream.write_all(&payload).await?;
    stream.flush().await?;
    payload.fill(0);
    stream.read_exact(&mut payload).await?;
    Ok((stream, payload))
}

pub async fn echo(mut stream: impl AsyncRead + AsyncWrite + Unpin) -> io::Result<()> {
    let mut payload = [0; 64];
    loop {
        stream.read_exact(&mut payload).await?;
        stream.write_all(&payload).await?;
        stream.flush().await?;
    }
}

/// Runs seeds for a second of CPU time. Prints the numbers of seeds, of round trips and of seconds.
pub fn measure(mut run: impl FnMut(u64)) {
    let (start, mut seeds) = (cpu_s(), 0);
    while cpu_s() - start < 1.0 {
        // Reading the time must not weigh on short runs.
        for _ in 0..=seeds / 8 {
            seeds += 1;
            run(seeds);
        }
    }
    println!("{seeds} {} {}", ROUND_TRIPS.load(Relaxed), cpu_s() - start);
}

/// Returns the user and system time of all threads. madsim replaces the clocks, so this reads `/proc`.
fn cpu_s() -> f64 {
    let text = fs::read_to_string("/proc/self/stat").expect("Linux");
    let ticks = text.split(' ').skip(13).take(2).map(|field| field.parse::<f64>().expect("a number"));
    ticks.sum::<f64>() / 100.0
}
