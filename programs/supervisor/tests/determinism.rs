//! A run depends on its seed and its input, and on nothing else.

use std::collections::BTreeSet;

use crate::harness::{MS, Node, at, has_virtual_time};
use crate::skip;

#[test]
fn the_seed_determines_every_source_of_randomness() {
    let run = |seed| Some(Node::c("entropy")?.seed(seed).run().success().to_string());
    let (Some(first), Some(again), Some(other)) = (run(1), run(1), run(2)) else { return };
    assert_eq!(first, again);
    assert_eq!(first.lines().count(), 5);
    for (first, other) in first.lines().zip(other.lines()) {
        assert_ne!(first, other);
    }
}

#[test]
fn the_random_instruction_is_hidden_where_the_cpu_allows_it() {
    let Some(node) = Node::c("hardware_random") else { return };
    if cfg!(target_arch = "x86_64")
        && !std::fs::read_to_string("/proc/cpuinfo").unwrap().contains("cpuid_fault")
    {
        return skip::without("cpuid_fault", "this CPU cannot trap CPUID");
    }
    assert_eq!(node.run().success(), "0 1\n");
}

#[test]
fn the_counter_has_virtual_time_or_a_warning() {
    let Some(node) = Node::c("time_by_counter") else { return };
    assert_eq!(node.run().success() == "7000 ms\n", supervisor::leak().is_none());
}

#[test]
fn a_restarted_program_draws_other_numbers() {
    let Some(node) = Node::c("entropy") else { return };
    let life = |time| supervisor::Process::spawn(&node.command, at(time)).unwrap().step(at(time), b"").stdout;
    assert_ne!(life(0), life(MS));
}

#[test]
fn the_machine_looks_the_same_in_every_run() {
    let Some(first) = Node::c("machine") else { return };
    let mut second = Node::c("machine").unwrap();
    second.command.folder.push("a folder with a much longer name");
    std::fs::create_dir(&second.command.folder).unwrap();
    let output = first.run();
    assert!(output.success().starts_with("/squall-node . .. a b c z cpus 1 1\n"), "{}", output.stdout);
    assert_eq!(output, second.run());
}

#[test]
fn the_program_sees_the_cpus_of_its_command() {
    let Some(mut node) = Node::c("machine") else { return };
    node.command.cpus = 3;
    assert!(node.run().success().contains("cpus 3 3\n"));
}

#[test]
fn the_environment_is_fixed() {
    if !has_virtual_time() {
        return;
    }
    let mut node = Node::new("/usr/bin/env", &[]);
    node.command.env = vec![("TZ".into(), "CET".into())];
    let run = node.run();
    let lines: Vec<&str> = run.success().lines().collect();
    assert!(lines.contains(&"TZ=CET") && lines.contains(&"TMPDIR=/squall-node"), "{lines:?}");
    assert!(!lines.iter().any(|line| line.starts_with("CARGO") || line.starts_with("PWD")), "{lines:?}");
}

#[test]
fn some_seeds_find_a_race_and_repeat_it() {
    let totals = |mut node: Node| {
        BTreeSet::from_iter((0..40).map(|seed| {
            node.command.seed = seed;
            let run = node.run();
            assert_eq!(run, node.run());
            run.success().lines().last().unwrap().to_string()
        }))
    };
    let both = BTreeSet::from(["total 1".into(), "total 2".into()]);
    let Some((at_message, mut at_print)) = Node::c("race_at_message").zip(Node::c("race")) else { return };
    at_print.command.switches_at_logs = true;
    assert_eq!(totals(at_message), both);
    assert_eq!(totals(at_print), both);
}

#[test]
fn programs_on_several_threads_do_not_disturb_each_other() {
    let Some(node) = Node::c("locks") else { return };
    let alone = node.run();
    assert!(alone.success().ends_with("total 80\n"));
    std::thread::scope(|scope| {
        for _ in 0..4 {
            scope.spawn(|| {
                let shell = Node::shell("read line; echo $line");
                let mut bystander = shell.spawn();
                bystander.step(at(0), b"");
                assert_eq!(node.run(), alone);
                assert_eq!(bystander.step(at(MS), b"here\n").stdout, b"here\n");
            });
        }
    });
}

#[test]
fn a_start_script_forks_waits_and_executes() {
    if !has_virtual_time() {
        return;
    }
    let script =
        "sleep 2 & echo $$ $!; echo b a | tr ' ' '\\n' | sort; wait; (exit 3); echo $?; exec date +%F,%T";
    let run = Node::shell(script).run();
    assert!(run.success().ends_with("\na\nb\n3\n2024-01-01,00:00:02\n"), "{}", run.stdout);
    assert_eq!(run, Node::shell(script).run());
}

#[test]
fn python_threads_and_asyncio_repeat() {
    for case in ["threads", "event_loop"] {
        let Some(node) = Node::python(case) else { return };
        let inputs = [(115 * MS, "one\n"), (125 * MS, "two\n")];
        let run = node.run_with(&inputs);
        assert!(
            run.success().contains("one at 115 ms") && run.stdout.contains("tick at 130 ms"),
            "{}",
            run.stdout
        );
        assert_eq!(run, Node::python(case).unwrap().run_with(&inputs));
    }
}

#[test]
fn python_writes_no_cache() {
    let Some(node) = Node::python("import_module") else { return };
    assert_eq!(node.run().success(), "['module.py']\n");
}
