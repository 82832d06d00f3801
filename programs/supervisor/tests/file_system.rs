//! The files of a machine: its mounts, the real files that it must leave alone, times and inotify.
#![cfg(all(target_env = "gnu", any(target_arch = "x86_64", target_arch = "aarch64")))]

use std::fs::{self, File};
use std::net::Ipv4Addr;
use std::os::unix::fs::{FileExt, FileTypeExt, MetadataExt, symlink};
use std::path::{Path, PathBuf};

use supervisor::{End, Machine, Mount, MountSource, PowerLoss, Process, SyncOutcome, forking};
use tempfile::TempDir;

use crate::harness::{MS, Node, at, has_virtual_time, write_executable};

/// Returns the booted machine `a`, or `b` for the index 2. A mount without a real source is on its disk.
fn machine(root: &Path, index: usize, mounts: &[(&str, Option<&Path>)]) -> std::io::Result<Machine> {
    let hosts =
        [("a", 1), ("alias", 1), ("b", 2)].map(|(name, last)| (name.into(), Ipv4Addr::new(10, 0, 0, last)));
    let mounts = mounts.iter().map(|(at, real)| Mount {
        at: at.into(),
        source: real.map_or(MountSource::Disk, |real| MountSource::Real(real.into())),
    });
    let machine = Machine::with_mounts(root, hosts.into(), index, mounts.collect())?;
    machine.boot(1, None);
    Ok(machine)
}

fn case(name: &str, args: &[&str]) -> Option<Node> {
    let mut node = Node::script("file_system.py", name)?;
    node.command.args.extend(args.iter().map(|arg| arg.to_string()));
    Some(node)
}

/// Runs the programs until all have succeeded, and returns their output.
fn run(machine: &Machine, nodes: &[Node]) -> String {
    let spawn = |node: &Node| (Process::spawn_on(machine, &node.command, at(0), false).unwrap(), Some(0));
    let mut processes: Vec<_> = nodes.iter().map(spawn).collect();
    let (mut output, mut now) = (String::new(), 0);
    while !processes.is_empty() {
        let due = |(process, wake_at): &(Process, Option<u64>)| {
            if process.is_woken() { Some(now) } else { *wake_at }
        };
        let next =
            processes.iter().enumerate().filter_map(|(index, process)| Some((due(process)?, index))).min();
        let (time, index) = next.unwrap_or_else(|| panic!("all programs wait: {output}"));
        now = time.max(now + MS / 10);
        let step = processes[index].0.step(at(now), b"");
        output += &String::from_utf8_lossy(&[step.stdout, step.stderr].concat());
        processes[index].1 = step.wake_at;
        if let Some(end) = step.end {
            assert_eq!(end, End::Exited(0), "{output}");
            processes.remove(index);
        }
        machine.take_syncs().into_iter().for_each(|ticket| machine.finish_sync(ticket, SyncOutcome::Durable));
    }
    output
}

fn folders<const N: usize>() -> [TempDir; N] {
    [(); N].map(|()| tempfile::tempdir().unwrap())
}

#[test]
fn a_program_changes_no_real_file() {
    let [root, outside] = folders();
    let Some(node) = case("outside", &[outside.path().to_str().unwrap()]) else { return };
    let seed = outside.path().join("seed");
    fs::write(&seed, "old").unwrap();
    nix::unistd::mkfifo(&outside.path().join("fifo"), nix::sys::stat::Mode::S_IRWXU).unwrap();
    // Another run may hold a lock on the same file.
    let locked = File::open(&seed).unwrap();
    locked.lock().unwrap();
    let state = || {
        [outside.path(), &seed]
            .map(|path| path.metadata().map(|file| (file.ctime(), file.ctime_nsec())).unwrap())
    };
    let before = state();
    let output = run(&machine(root.path(), 0, &[("/srv/given", Some(outside.path()))]).unwrap(), &[node]);
    assert_eq!(output, "fd full null random shm stderr stdin stdout urandom zero\n");
    assert_eq!(state(), before);
}

#[test]
fn links_parts_and_parents_follow_the_mounts() {
    let [root, given] = folders();
    let Some(node) = case("own_names", &[]) else { return };
    fs::write(given.path().join("seed"), "old").unwrap();
    let real = Some(given.path());
    let mounts = [
        ("/srv/a/b", real),
        ("/srv/twin", real),
        ("/srv/a/b/inner", None),
        ("/tmp/deep/er", real),
        ("/var/lib/squall-db", None),
    ];
    let machine = machine(root.path(), 0, &mounts).unwrap();
    let expected = "a\n127.0.0.1 localhost\n10.0.0.1 a alias\n10.0.0.2 b\n\
        /srv/a ['b'] True\n/srv/a/b ['inner', 'seed'] True\n/srv/twin ['seed'] True\n/srv/a/b/inner [] True\n\
        /tmp/deep ['er'] True\n['/tmp/server', b'\\x00client']\n";
    assert_eq!(run(&machine, &[node]), expected);

    let text = |machine: &Machine, path: &str| fs::read_to_string(machine.real_path(path.as_ref())?).ok();
    assert_eq!(text(&machine, "/squall-node/link0").as_deref(), Some("/tmp/x"));
    assert_eq!(machine.real_path("/usr/bin".as_ref()), None);
    let [other] = folders();
    let copy = self::machine(other.path(), 0, &mounts).unwrap();
    copy.install(&machine.image().unwrap()).unwrap();
    assert!(text(&copy, "/var/lib/squall-db/x").is_some());
    machine.lose_power(PowerLoss::Clean).unwrap();
    assert_eq!(text(&machine, "/var/lib/squall-db/x"), None);
}

#[test]
fn a_mount_needs_a_free_absolute_name() {
    for at in ["relative", "/a/../b", "/", "/proc/x", "/squall-node", "/taken/"] {
        let [root] = folders();
        let error = machine(root.path(), 0, &[("/taken", None), (at, None)]).err().expect(at);
        assert!(error.to_string().starts_with(&format!("cannot mount at {at}: ")), "{error}");
    }
}

#[test]
fn a_mounted_program_runs_under_its_mounted_name() {
    let [root, given] = folders();
    if !has_virtual_time() {
        return;
    }
    forking(|| {
        write_executable(&given.path().join("shell"), &fs::read("/bin/sh").unwrap());
        write_executable(&given.path().join("inner"), b"#! /srv/bin/shell -e \necho $0 \"$@\" $-\n");
        write_executable(&given.path().join("outer"), b"#!/srv/bin/inner two words\n");
    });
    let machine = machine(root.path(), 0, &[("/srv/bin", Some(given.path()))]).unwrap();
    let output = run(&machine, &[Node::new("/srv/bin/outer", &["x"])]);
    assert!(output.starts_with("/srv/bin/inner two words /srv/bin/outer x e"), "{output}");
    let script = "cp /srv/bin/shell /tmp; ln -s /srv/bin/inner link; ./link y; \
        /tmp/shell -c 'cd -P /proc/self/cwd; pwd; while read line; do echo $line; done < /proc/self/maps'";
    let output = run(&machine, &[Node::new("/srv/bin/shell", &["-c", script])]);
    assert!(output.starts_with("./link y e") && output.contains("\n/squall-node\n"), "{output}");
    assert!(output.contains(" /tmp/shell\n") && !output.contains(root.path().to_str().unwrap()), "{output}");
}

#[test]
fn odd_paths_and_their_events_are_as_on_linux() {
    let Some(node) = case("like_linux", &[]) else { return };
    let mut native = std::process::Command::new(&node.command.program);
    let native =
        forking(|| native.args(&node.command.args).current_dir(&node.command.folder).output()).unwrap();
    assert!(native.status.success(), "{native:?}");
    let [root] = folders();
    let (output, expected) =
        (run(&machine(root.path(), 0, &[]).unwrap(), &[node]), String::from_utf8(native.stdout).unwrap());
    let differences: Vec<_> =
        output.lines().zip(expected.lines()).filter(|(own, real)| own != real).collect();
    assert!(output == expected, "{differences:#?}");
}

#[test]
fn a_watch_wakes_another_program() {
    let [root] = folders();
    let Some(watcher) = case("watch", &[]) else { return };
    let writer = Node::shell(
        "sleep 1; sh -c 'exec 3>/tmp/a 4>&3; exec 3>&-; sleep 1'; sleep 1; mv /tmp/a /tmp/b; rm /tmp/b",
    );
    let expected = "2 [(1, '0x8', 0, b'a')]\n3 [(1, '0x40', 1, b'a'), (1, '0x80', 1, b'b')]\n[0, 1] []\n";
    assert_eq!(run(&machine(root.path(), 0, &[]).unwrap(), &[watcher, writer]), expected);
}

#[test]
fn times_and_inode_numbers_belong_to_the_machine() {
    let [root, other] = folders();
    let Some(node) = case("change_times", &[]) else { return };
    let own = machine(root.path(), 0, &[]).unwrap();
    for name in ["emptied", "linked", "private", "set", "truncated", "untouched", "written"] {
        fs::write(own.folder().join(name), "old").unwrap();
    }
    run(&own, &[node]);
    let show = |machine: &Machine, folder| run(machine, case("show_times", &[folder]).as_slice());
    let shown = show(&own, ".");
    let expected = ". 9 9, emptied 4 4, linked 0 9, moved 1 7, private 0 5, set 100 6, truncated 3 3, untouched 0 0, \
        written 2 2, moved/created 1 1, moved/e 0 0, ";
    assert_eq!(shown.lines().next(), Some(expected));
    own.lose_power(PowerLoss::Clean).unwrap();
    own.boot(2, None);
    assert_eq!(show(&own, "."), shown);
    assert_eq!(show(&machine(other.path(), 2, &[("/srv/a", Some(&own.folder()))]).unwrap(), "/srv/a"), shown);
}

/// Runs a case on a disk of 1 MB, and returns the contents of these files after a power loss.
fn survivors<const N: usize>(name: &str, files: [&str; N]) -> Option<[String; N]> {
    let ([root], node) = (folders(), case(name, &[])?);
    let machine = machine(root.path(), 0, &[]).unwrap();
    machine.boot(2, Some(1_000_000));
    run(&machine, &[node]);
    let held = fs::read_dir("/proc/self/fd").unwrap().flatten().flat_map(|entry| fs::read_link(entry.path()));
    let is_deleted = |path: &PathBuf| path.starts_with(root.path()) && path.ends_with("kept (deleted)");
    assert_eq!(held.filter(is_deleted).count(), 0);
    machine.lose_power(PowerLoss::Clean).unwrap();
    Some(files.map(|file| fs::read_to_string(machine.folder().join(file)).unwrap()))
}

#[test]
fn a_sync_of_another_file_keeps_direct_writes() {
    let Some(texts) = survivors("direct_writes", ["opened", "set", "cleared", "buffered"]) else { return };
    assert_eq!(texts, ["n", "n", "o", "o"].map(|letter| letter.repeat(4096)));
}

#[test]
fn a_failed_write_leaves_no_trace() {
    let Some(texts) = survivors("failed_writes", ["file"]) else { return };
    assert_eq!(texts, ["abc"]);
}

#[test]
fn a_deleted_file_takes_no_space_and_no_descriptor() {
    let Some(texts) = survivors("deleted_files", ["kept"]) else { return };
    assert_eq!(texts, ["old"]);
}

#[test]
fn an_image_skips_holes() {
    let roots: [_; 2] = folders();
    let [one, other] = roots.each_ref().map(|root| machine(root.path(), 0, &[]).unwrap());
    let file = File::create(one.folder().join("big")).unwrap();
    file.write_all_at(b"end", 1 << 40).unwrap();
    let image = one.image().unwrap();
    other.install(&image).unwrap();
    let mut end = [0; 3];
    File::open(other.folder().join("big")).unwrap().read_exact_at(&mut end, 1 << 40).unwrap();
    assert_eq!(&end, b"end");
    file.write_all_at(&[0; 8192], 0).unwrap();
    assert_eq!(one.image().unwrap().checksum(), image.checksum());
}

#[test]
fn a_pipe_replaces_links_and_spares_mounts() {
    let [root, given] = folders();
    fs::write(given.path().join("file"), "real").unwrap();
    let machine = machine(root.path(), 0, &[("/run/given", Some(given.path()))]).unwrap();
    let folder = machine.real_path("/run".as_ref()).unwrap();
    symlink("/run/given/file", folder.join("last")).unwrap();
    symlink(given.path(), folder.join("parent")).unwrap();
    for name in ["last", "parent/file", "parent/file", "parent"] {
        machine.create_pipe(&Path::new("/run").join(name)).unwrap();
        assert!(folder.join(name).symlink_metadata().unwrap().file_type().is_fifo());
    }
    for path in ["/run/given/file", "/run/given", "/run", "/run/../file", "/tmp/file"] {
        assert!(
            machine.create_pipe(path.as_ref()).unwrap_err().to_string().contains("no mount may cover it")
        );
    }
    assert_eq!(fs::read_to_string(given.path().join("file")).unwrap(), "real");
}
