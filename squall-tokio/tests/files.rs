//! Files, and what crashes leave of them.

use std::collections::BTreeSet;
use std::io::SeekFrom;

use squall_tokio::fs::{self, File};
use tokio::io::{AsyncReadExt as _, AsyncSeekExt as _, AsyncWriteExt as _};

use crate::harness::{Run, fault, sleep_ms};

/// n0 syncs some changes and not others. In its second life, it notes its files.
fn after(crash: &str) -> Run {
    Run::new(&fault("1s", "n0", crash), |node, notes| async move {
        if node.life() == 2 {
            for path in fs::list("data").await {
                notes.add(format!(
                    "{}={}",
                    path.display(),
                    fs::read_to_string(&path).await?.replace('\0', "_")
                ));
            }
            return Ok(());
        }
        fs::write("./data/draft", "kept").await?;
        fs::rename("data/draft", "data/a").await?;
        fs::write("data/b", "old").await?;
        let mut log = File::options().append(true).create(true).open("data/log").await?;
        log.write_all(b"one").await?;
        log.sync_all().await?;
        log.write_all(b"two").await?;
        Ok(fs::remove_file("data/b").await?)
    })
}

#[test]
fn a_power_loss_keeps_what_was_synced_and_a_kill_everything() {
    assert_eq!(
        after("Crash(LoseUnsynced)").notes(1),
        [r#""data/a=kept""#, r#""data/b=old""#, r#""data/log=one""#]
    );
    assert_eq!(after("Crash(KeepAll)").notes(1), [r#""data/a=kept""#, r#""data/log=onetwo""#]);
    assert!(after("Crash(Wipe)").notes(1).is_empty());
    let torn = after("Crash(Torn)");
    let logs: BTreeSet<_> = (1..20).filter_map(|seed| torn.notes(seed).pop()).collect();
    assert_eq!(logs, [r#""data/log=one___""#, r#""data/log=onetwo""#].map(String::from).into());
}

#[test]
fn a_file_seeks_and_checks_its_options() {
    let run = Run::new("", |_, notes| async move {
        let mut file = File::options().read(true).write(true).create_new(true).open("f").await?;
        file.write_all(b"abcdef").await?;
        file.seek(SeekFrom::End(-4)).await?;
        file.write_all(b"X").await?;
        file.set_len(5).await?;
        let mut rest = String::new();
        file.read_to_string(&mut rest).await?;
        let read_only = File::open("f").await?.write_all(b"x").await.map_err(|error| error.kind());
        notes.add((rest, fs::read_to_string("f").await?, read_only, fs::try_exists("g").await?));
        Ok(())
    });
    assert_eq!(run.notes(1)[0], r#"("de", "abXde", Err(PermissionDenied), false)"#);
}

#[test]
fn a_node_that_returns_a_failed_sync_starts_again_when_the_disk_works() {
    let run = Run::new(&fault("1s", "n0", r#"SyncFails("100%")"#), |node, notes| async move {
        sleep_ms(1500).await;
        File::create("f").await?.sync_all().await?;
        notes.add((node.me().index(), node.life()));
        Ok(())
    });
    assert_eq!(run.notes(1), ["(1, 1)", "(0, 2)"]);
}
