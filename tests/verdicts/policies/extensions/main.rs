//! Tests of policies in Rust, and of nodes with closures as invariants.

use std::time::Duration;

use squall::policy::{
    Admission, Arrival, Candidate, FailedAttempt, NamedPolicy, Params, Policy, Result, Rng, ServiceLoad,
};
use squall::prelude::{Context, Node, Peer, SimDuration};
use squall::sim::{Nodes, Sim};

/// Only the instance `index` is of use, and no instance before 5 s.
struct Picky {
    index: usize,
}

impl Policy for Picky {
    fn retry(&mut self, failure: &FailedAttempt, _: &mut Rng) -> Result<Option<Duration>> {
        Ok(Some(Duration::from_secs_f64(failure.hint)))
    }
    fn admit(&mut self, arrival: &Arrival, _: &mut Rng) -> Result<Admission> {
        Ok(if arrival.now.as_secs() < 5 { Admission::Reject { hint: 2.0 } } else { Admission::Accept })
    }
    fn choose(&mut self, _: &[Candidate], _: &mut Rng) -> Result<usize> {
        Ok(self.index)
    }
    fn replicas(&mut self, load: &ServiceLoad, _: &mut Rng) -> Result<u32> {
        assert_eq!(load.memory, None, "the service has no `memory`");
        Ok(self.index as u32 + 1)
    }
}

impl NamedPolicy for Picky {
    const NAME: &str = "Picky";
    const PARAMS: &[(&str, f64)] = &[("index", 2.0)];

    fn new(params: &Params) -> Result<Picky> {
        Ok(Picky { index: usize::try_from(params["index"] as i64)? })
    }
}

#[test]
fn one_type_makes_all_four_decisions() {
    squall::add!(Picky);
    let sim = Sim::from_text(
        r#"(model: Service(
            users: (calls: [(to: "api", policies: [RetryBy(rust: "Picky")],
                             balancer: (retries: AsChosen), balance_by: (rust: "Picky"))]),
            services: {"api": (workers: 1, steps: [Work(1s)], admit_by: (rust: "Picky"),
                               autoscale: (max: 9, interval: 1s, report_interval: 1s, rule: ScaleBy(rust: "Picky")))},
        ), network: (link: (latency: 0s)), load: {"api": Replay([4s, 4s])}, run: (duration: 10s))"#,
    );
    assert_eq!(sim.run(1).unwrap().metric("latency_ms_max"), Some(4_000.0));
    for (setting, words) in [
        (r#"params={"index": 3}"#, "the index 3 for 3 candidates"),
        (r#"params={"index": -1}"#, "too small"),
        (r#"params={"indx": 1}"#, r#"did you mean "index"?"#),
        ("rust=Pick", r#"did you mean "Picky"?"#),
    ] {
        let said = format!("{:?}", sim.clone().set(format!("users->api.balance_by.{setting}")).run(1));
        assert!(said.contains(words), "{said}");
    }
}

#[derive(Debug)]
struct Counter<const STEP: u64>(u64);

impl<const STEP: u64> Node for Counter<STEP> {
    type Config = ();
    type Message = ();
    type Timer = ();

    fn boot((): &(), ctx: &mut Context<'_, (), ()>) -> Self {
        ctx.arm((), SimDuration::secs(1));
        Counter(0)
    }
    fn on_message(&mut self, _: Peer, (): (), _: &mut Context<'_, (), ()>) {}
    fn on_timer(&mut self, (): (), ctx: &mut Context<'_, (), ()>) {
        self.0 += STEP;
        ctx.arm((), SimDuration::secs(1));
    }
}

#[test]
fn an_invariant_remembers_within_a_run() {
    let mut last = 0;
    let grows =
        move |nodes: &[&Counter<1>]| nodes.iter().all(|node| std::mem::replace(&mut last, node.0) <= node.0);
    let sim = Nodes::new(1, ()).invariant("grows", grows).sim().seeds(3);
    sim.test();
    assert!(sim.clone().set("checks=[Linearizable]").run(1).unwrap_err().to_string().contains("checks+="));
    let crashing = sim.set("faults=[(when: At(5s), fault: Crash(KeepAll), duration: 1s)]");
    assert_eq!(crashing.explore().unwrap().failing_seeds(), [1, 2, 3]);
}

#[test]
#[should_panic(expected = "n0 is Counter(6); n1 is Counter(4)")]
fn a_violation_shows_the_nodes() {
    Nodes::<Counter<2>>::new(2, ())
        .invariant("small", |nodes| nodes.iter().all(|node| node.0 < 5))
        .sim()
        .seeds(2)
        .test();
}
