//! Calls over TCP and a log file for async tests. Requests, responses and records are lists of numbers.

use std::io;
use std::time::Duration;

use squall_tokio::fs::{self, File, OpenOptions};
use squall_tokio::net::{TcpListener, TcpStream};
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};
use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};

type Connection = BufReader<TcpStream>;

pub const fn ms(count: u64) -> Duration {
    Duration::from_millis(count)
}

fn checksum(words: &[u64]) -> u64 {
    words.iter().fold(0xcbf2_9ce4, |sum, word| (sum ^ word).wrapping_mul(0x0100_0193) % (1 << 32))
}

/// A line of text with the numbers and their checksum.
pub fn encode(words: &[u64]) -> String {
    words.iter().map(|word| format!("{word} ")).chain([format!("{}\n", checksum(words))]).collect()
}

fn decode(line: &str) -> Option<Vec<u64>> {
    let mut words: Vec<u64> =
        line.strip_suffix('\n')?.split(' ').map(|word| word.parse().ok()).collect::<Option<_>>()?;
    (words.pop()? == checksum(&words)).then_some(words)
}

/// Opens a log for appending. Also returns the records before the first damaged one, and their length in bytes.
pub async fn open_log(path: &str) -> io::Result<(File, Vec<Vec<u64>>, u64)> {
    let file = OpenOptions::new().create(true).append(true).open(path).await?;
    File::open("/").await?.sync_all().await?;
    let bytes = fs::read(path).await?;
    let records: Vec<_> = String::from_utf8_lossy(&bytes).split_inclusive('\n').map_while(decode).collect();
    let length = records.iter().map(|record| encode(record).len() as u64).sum();
    Ok((file, records, length))
}

/// Appends durably.
pub async fn append(file: &mut File, lines: &str) -> io::Result<()> {
    file.write_all(lines.as_bytes()).await?;
    file.flush().await?;
    file.sync_data().await
}

async fn receive(connection: &mut Connection) -> Option<Vec<u64>> {
    let mut line = String::new();
    connection.read_line(&mut line).await.ok()?;
    decode(&line)
}

/// Answers requests on port 80 until the handler fails.
pub async fn serve<H, F>(handler: H) -> io::Result<()>
where
    H: Fn(Vec<u64>) -> F + Clone + Send + 'static,
    F: Future<Output = io::Result<Vec<u64>>> + Send + 'static,
{
    let listener = TcpListener::bind("0.0.0.0:80").await?;
    let mut tasks = JoinSet::<io::Result<()>>::new();
    loop {
        let accepted = tokio::select! {
            accepted = listener.accept() => accepted,
            Some(ended) = tasks.join_next() => {
                ended??;
                continue;
            }
        };
        let Ok((stream, _)) = accepted else { continue };
        let (mut connection, handler) = (BufReader::new(stream), handler.clone());
        tasks.spawn(async move {
            while let Some(request) = receive(&mut connection).await {
                let response = handler(request);
                if connection.write_all(encode(&response.await?).as_bytes()).await.is_err() {
                    break;
                }
            }
            Ok(())
        });
    }
}

/// The idle connections to one server.
pub struct Pool {
    address: &'static str,
    idle: std::sync::Mutex<Vec<Connection>>,
    /// Deliberate bug: a connection returns to the pool while its response is outstanding.
    pub keeps_timed_out: bool,
}

impl Pool {
    pub fn new(address: &'static str) -> Pool {
        Pool { address, idle: Default::default(), keeps_timed_out: false }
    }

    /// Retries until the server responds.
    pub async fn call(&self, request: &[u64]) -> Vec<u64> {
        let mut limit = ms(250);
        loop {
            if let Some(response) = self.attempt(request, limit).await {
                return response;
            }
            sleep(ms(50)).await;
            limit = (limit * 2).min(ms(2000));
        }
    }

    async fn attempt(&self, request: &[u64], limit: Duration) -> Option<Vec<u64>> {
        let idle = self.idle.lock().expect("no holder panics").pop();
        let mut connection = match idle {
            Some(connection) => connection,
            None => BufReader::new(timeout(limit, TcpStream::connect(self.address)).await.ok()?.ok()?),
        };
        let exchange = async {
            connection.write_all(encode(request).as_bytes()).await.ok()?;
            receive(&mut connection).await
        };
        let outcome = timeout(limit, exchange).await;
        if outcome.as_ref().map_or(self.keeps_timed_out, Option::is_some) {
            self.idle.lock().expect("no holder panics").push(connection);
        }
        outcome.ok()?
    }
}
