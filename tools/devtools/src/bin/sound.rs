//! Runs random scenarios that should always pass, and saves those that violate a check, fail to recover or never end.
//!
//! ```text
//! cargo devtool sound -- FOLDER SEEDS [FAMILY…]      SEEDS: N or A..B, for each family
//! ```
//!
//! Each failing scenario is written to FOLDER. For each model family, the program prints which faults and pairs of
//! faults were active.

use std::path::Path;
use std::sync::Mutex;
use std::sync::atomic::{AtomicU64, Ordering};

use devtools::sound::coverage::Coverage;
use devtools::sound::{judge, world};
use rayon::iter::{IntoParallelIterator, ParallelIterator};

fn main() {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let [folder, seeds, families @ ..] = arguments.as_slice() else {
        eprintln!("usage: sound FOLDER SEEDS [FAMILY…]; SEEDS is N or A..B");
        std::process::exit(2);
    };
    let range = match seeds.split_once("..") {
        Some((from, to)) => from.parse().ok().zip(to.parse().ok()).map(|(from, to)| from..to),
        None => seeds.parse().ok().map(|count: u64| 1..count + 1),
    };
    let Some(range) = range else {
        eprintln!("\"{seeds}\" is no range of seeds; write 1000 or 1000..2000");
        std::process::exit(2);
    };
    let all: Vec<String> = world::FAMILIES.iter().map(ToString::to_string).collect();
    let families = if families.is_empty() { &all } else { families };
    let folder = Path::new(folder);
    std::fs::create_dir_all(folder).expect("a folder to write to");
    let mut failed_in_all = 0;
    for family in families {
        let (failed, events) = (AtomicU64::new(0), AtomicU64::new(0));
        let covered = Mutex::new(Coverage::default());
        range.clone().into_par_iter().for_each(|seed| {
            let text = world::world(family, seed);
            match judge::judge(family, seed, &text) {
                Ok(record) => {
                    events.fetch_add(record.events, Ordering::Relaxed);
                    covered.lock().expect("no world panics here").add(&record);
                }
                Err(reason) => {
                    failed.fetch_add(1, Ordering::Relaxed);
                    println!("{family} {seed}: {reason}");
                    let file = folder.join(format!("{family}-{seed}.ron"));
                    std::fs::write(file, format!("// {}\n{text}", reason.replace('\n', " ")))
                        .expect("a file");
                }
            }
        });
        let (failed, events) = (failed.into_inner(), events.into_inner());
        failed_in_all += failed;
        println!("{family}: {} worlds, {failed} failed, {events} events", range.end - range.start);
        print!("{}", covered.into_inner().expect("no world panics here").told(&world::model(family)));
    }
    std::process::exit(i32::from(failed_in_all > 0));
}
