//! The cases for `fs`.

use std::io::ErrorKind::{
    AlreadyExists, DirectoryNotEmpty, InvalidData, InvalidInput, IsADirectory, NotADirectory, NotFound,
};
use std::io::SeekFrom;

use tokio::io::{AsyncReadExt as _, AsyncSeekExt as _, AsyncWriteExt as _};

use super::fs::{self, File};
use crate::conformance::kind;

cases! {
    async fn paths_fail_alike(root) {
        let at = |name: &str| root.join(name);
        fs::create_dir_all(at("a/b")).await?;
        fs::create_dir_all(at("a/b")).await?;
        fs::write(at("f"), [0xff]).await?;
        assert_eq!(kind(fs::write(at("missing/f"), "").await), Some(NotFound));
        assert_eq!(kind(fs::read(at("missing/../f")).await), Some(NotFound));
        assert_eq!(kind(fs::read("").await), Some(NotFound));
        assert_eq!(kind(fs::read(at("f/g")).await), Some(NotADirectory));
        assert_eq!(kind(fs::try_exists(at("f/g")).await), Some(NotADirectory));
        assert_eq!(kind(fs::read(at("a")).await), Some(IsADirectory));
        assert_eq!(kind(fs::copy(at("a"), at("g")).await), Some(InvalidInput));
        assert_eq!(kind(fs::read_to_string(at("a/../f")).await), Some(InvalidData));
        assert_eq!(kind(File::create(at("a")).await), Some(IsADirectory));
        assert_eq!(kind(File::create_new(at("f")).await), Some(AlreadyExists));
        assert_eq!(kind(File::open(at("a")).await?.read_u8().await), Some(IsADirectory));
        assert_eq!(kind(fs::create_dir(at("a")).await), Some(AlreadyExists));
        assert_eq!(kind(fs::create_dir_all(at("f")).await), Some(AlreadyExists));
        assert_eq!(kind(fs::create_dir_all(at("f/g")).await), Some(NotADirectory));
        assert_eq!(kind(fs::remove_file(at("a")).await), Some(IsADirectory));
        assert_eq!(kind(fs::remove_dir(at("a")).await), Some(DirectoryNotEmpty));
        assert_eq!(kind(fs::remove_dir(at("f")).await), Some(NotADirectory));
        assert_eq!(kind(fs::remove_dir_all(at("f")).await), Some(NotADirectory));
        assert_eq!(kind(fs::read_dir(at("f")).await), Some(NotADirectory));
        assert_eq!(kind(fs::rename(at("f"), at("a/b")).await), Some(IsADirectory));
        assert_eq!(kind(fs::rename(at("a"), at("f")).await), Some(NotADirectory));
        assert_eq!(kind(fs::rename(at("a"), at("a/b/c")).await), Some(InvalidInput));
        assert_eq!(kind(fs::rename(at("a/b"), at("a")).await), Some(DirectoryNotEmpty));
    }

    async fn options_conflict_alike(root) {
        let path = root.join("f");
        fs::write(&path, "1").await?;
        assert_eq!(kind(File::options().open(&path).await), Some(InvalidInput));
        assert_eq!(kind(File::options().read(true).create(true).truncate(false).open(&path).await), Some(InvalidInput));
        let mut appending = File::options();
        appending.append(true);
        assert_eq!(kind(appending.truncate(true).open(&path).await), Some(InvalidInput));
        assert_eq!(kind(File::open(&path).await?.set_len(0).await), Some(InvalidInput));
        assert!(File::create(&path).await?.read(&mut [0]).await.is_err());
    }

    async fn positions_holes_and_appends(root) {
        let path = root.join("f");
        let mut file = File::create_new(&path).await?;
        file.seek(SeekFrom::Start(2)).await?;
        file.write_all(b"ab").await?;
        file.flush().await?;
        assert_eq!(file.try_clone().await?.stream_position().await?, 4);
        assert_eq!(kind(file.seek(SeekFrom::End(-5)).await), Some(InvalidInput));
        file.set_len(5).await?;
        let mut log = File::options().append(true).open(&path).await?;
        log.rewind().await?;
        log.write_all(b"c").await?;
        log.sync_data().await?;
        assert_eq!((file.metadata().await?.len(), fs::read(&path).await?), (6, b"\0\0ab\0c".into()));
    }

    async fn names_are_apart_from_files(root) {
        let at = |name: &str| root.join(name);
        fs::create_dir(at("old")).await?;
        fs::write(at("old/f"), "first").await?;
        fs::hard_link(at("old/f"), at("link")).await?;
        assert_eq!(fs::copy(at("link"), at("copy")).await?, 5);
        fs::rename(at("old"), at("new")).await?;
        fs::write(at("new/f"), "second").await?;
        let (mut open, mut text) = (File::open(at("link")).await?, String::new());
        fs::rename(at("copy"), at("link")).await?;
        fs::remove_dir_all(at("new")).await?;
        File::open(&root).await?.sync_all().await?;
        open.read_to_string(&mut text).await?;
        assert_eq!([text, fs::read_to_string(at("link")).await?], ["second", "first"]);
        assert!(!fs::try_exists(at("new/f")).await? && !fs::try_exists(at("old")).await?);
        assert_eq!(fs::canonicalize(at("./link")).await?, fs::canonicalize(&root).await?.join("link"));
    }

    async fn a_folder_lists_its_own_entries(root) {
        fs::create_dir_all(root.join("a/b")).await?;
        fs::write(root.join("a.txt"), "123").await?;
        let (mut entries, mut found) = (fs::read_dir(&root).await?, Vec::new());
        while let Some(entry) = entries.next_entry().await? {
            let metadata = entry.metadata().await?;
            assert_eq!(entry.path(), root.join(entry.file_name()));
            assert!(metadata.modified()? > std::time::UNIX_EPOCH);
            let length = metadata.is_file().then_some(metadata.len());
            found.push((entry.file_name(), entry.file_type().await?.is_dir(), length));
        }
        found.sort();
        assert_eq!(found, [("a".into(), true, None), ("a.txt".into(), false, Some(3))]);
    }
}
