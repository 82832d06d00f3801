//! Tests of each client routing mode, configured with either `retry` or `policies`.

use std::collections::BTreeMap;
use std::ops::ControlFlow;

use sim_core::clients::load::Arrivals;
use sim_core::clients::retry::RetryConfig;
use sim_core::engine::WorldConfig;
use sim_core::engine::observer::SimEvent;
use sim_core::{
    Context, Distribution, Fingerprint, LinkConfig, Load, Node, Observer, Peer, Rate, Reply, Request,
    RequestId, Routing, SimDuration, Time, Violation, World,
};

use self::Server::{Answers, Redirects, Rejects, Resets, Silent, Slow};
use crate::common::{at, clients};

/// A node's reaction to every request.
#[derive(Clone, Copy, Debug)]
enum Server {
    Answers,
    /// Replies after 100 ms.
    Slow,
    Silent,
    Rejects,
    Resets,
    Redirects(u32),
}

type Ctx<'a> = Context<'a, (), RequestId>;

impl Node for Server {
    type Config = [Server; 3];
    type Message = ();
    type Timer = RequestId;

    fn boot(servers: &[Server; 3], ctx: &mut Ctx<'_>) -> Server {
        servers[ctx.me().index()]
    }
    fn on_message(&mut self, _: Peer, (): (), _: &mut Ctx<'_>) {}
    fn on_timer(&mut self, id: RequestId, ctx: &mut Ctx<'_>) {
        ctx.reply(id, Reply::done());
    }
    fn on_request(&mut self, request: Request, ctx: &mut Ctx<'_>) {
        match *self {
            Answers => ctx.reply(request.id, Reply::done()),
            Slow => ctx.arm(request.id, SimDuration::ms(100)),
            Silent => {}
            Rejects => ctx.reply(request.id, Reply::Rejected),
            Resets => ctx.reply(request.id, Reply::Reset),
            Redirects(node) => ctx.reply(request.id, Reply::Redirect(Some(Peer::node(node)))),
        }
    }
}

/// For each operation, the nodes that its attempts went to. Operations are in the order of their first attempts.
#[derive(Default)]
struct Paths {
    positions: BTreeMap<(u32, u32), usize>,
    paths: Vec<Vec<usize>>,
}

impl Observer<Server> for Paths {
    fn before(
        &mut self,
        _: Time,
        _: Fingerprint,
        happening: &SimEvent<'_, Server>,
    ) -> ControlFlow<Violation> {
        if let SimEvent::Attempt { id, to } = happening {
            let position = *self.positions.entry((id.process, id.serial)).or_insert(self.paths.len());
            self.paths.resize_with(self.positions.len(), Vec::new);
            self.paths[position].push(to.index());
        }
        ControlFlow::Continue(())
    }
}

/// One client behaviour written two ways: as a `retry` setting and as a `policies` list.
type Forms = [&'static str; 2];

const ONCE: Forms = [r#"(timeout: "50ms", attempts: 1)"#, r#"[Timeout("50ms")]"#];
const RETRY: Forms = [
    r#"(timeout: "50ms", attempts: 2, backoff: Fixed("500ms"))"#,
    r#"[Retry((attempts: 2, backoff: Fixed("500ms"))), Timeout("50ms")]"#,
];
const HEDGE: Forms = [
    r#"(timeout: "1s", attempts: 1, guards: [Hedge((after: Fixed("10ms"), copies: 2))])"#,
    r#"[Timeout("1s"), Hedge((after: Fixed("10ms"), copies: 2))]"#,
];

/// Runs one client for two seconds with both forms and five seeds, and checks the paths of each run.
fn check(
    servers: [Server; 3],
    routing: Routing,
    rate: f64,
    forms: Forms,
    holds: impl Fn(&[Vec<usize>]) -> bool,
) {
    for (form, seed) in forms.into_iter().flat_map(|form| (1..=5).map(move |seed| (form, seed))) {
        let load = Load::Open { rate: Rate::per_second(rate).expect("a rate"), arrivals: Arrivals::Even };
        let (retry, stop) = (RetryConfig::absent(), Some(SimDuration::secs(2)));
        let mut group = clients(1, rate, SimDuration::secs(1), 1);
        group.load = load;
        group.routing = routing;
        group.retry = retry;
        group.stop = stop;
        if form.starts_with('[') {
            group.policies = ron::from_str(form).expect("layers");
        } else {
            group.retry = ron::from_str(form).expect("retry settings");
        }
        let link = LinkConfig::with_latency(Distribution::Fixed(SimDuration::ms(1)));
        let config = WorldConfig::new(seed, 3, servers, link, vec![group]);
        let (mut world, mut seen) = (World::<Server>::create(config).expect("a world"), Paths::default());
        assert!(world.run(at(4), &mut seen).is_continue());
        let paths = seen.paths;
        assert!(
            paths.len() >= 6 && holds(&paths),
            "{servers:?}, {routing:?}, {form}, seed {seed}: {paths:?}"
        );
    }
}

#[test]
fn a_sticky_client_without_retries_leaves_a_failing_node_and_stays_with_the_next() {
    for failing in [Silent, Rejects, Resets, Redirects(0)] {
        for routing in [Routing::StickyFrom(0), Routing::StickyLocal] {
            check([failing, Answers, Answers], routing, 10.0, ONCE, |paths| {
                paths[0] == [0] && paths[1] != [0] && paths[1..].iter().all(|path| *path == paths[1])
            });
        }
        check([failing, failing, Answers], Routing::Sticky, 10.0, ONCE, |paths| {
            paths[paths.len() - 1] == [2]
        });
    }
}

#[test]
fn a_sticky_client_stays_with_the_node_of_its_retry() {
    let once_more = [r#"(timeout: "50ms", attempts: 2)"#, r#"[Retry((attempts: 2)), Timeout("50ms")]"#];
    check([Silent, Answers, Answers], Routing::StickyFrom(0), 10.0, once_more, |paths| {
        let next = paths[0][1];
        next != 0 && paths[1..].iter().all(|path| *path == [next])
    });
}

#[test]
fn concurrent_operations_that_give_up_move_a_sticky_client_once() {
    // Five operations start before the first timeout.
    check([Silent, Answers, Answers], Routing::StickyFrom(0), 100.0, ONCE, |paths| {
        paths[4] == [0] && paths[6] != [0] && paths[6..].iter().all(|path| *path == paths[6])
    });
}

#[test]
fn concurrent_retries_never_move_a_sticky_client_back() {
    let once_more = [r#"(timeout: "50ms", attempts: 2)"#, r#"[Retry((attempts: 2)), Timeout("50ms")]"#];
    check([Silent, Answers, Answers], Routing::StickyFrom(0), 100.0, once_more, |paths| {
        paths[4][0] == 0 && paths.iter().all(|path| path.last() == paths[0].last() && path.last() != Some(&0))
    });
}

#[test]
fn round_robin_keeps_its_turn() {
    let in_turn = |paths: &[Vec<usize>]| paths.iter().enumerate().all(|(i, path)| path[0] == i % 3);
    check([Redirects(1), Answers, Redirects(1)], Routing::RoundRobin, 10.0, ONCE, |paths| {
        in_turn(paths) && paths.iter().all(|path| path.last() == Some(&1))
    });
    check(
        [Slow, Answers, Answers],
        Routing::RoundRobin,
        70.0,
        [r#"(timeout: "1s", attempts: 1)"#, r#"[Timeout("1s")]"#],
        in_turn,
    );
    let limited = [
        r#"(timeout: "1s", attempts: 1, guards: [RateLimit((rate: "4/s", burst: 1))])"#,
        r#"[TokenBucket((rate: "4/s", burst: 1)), Timeout("1s")]"#,
    ];
    check([Answers; 3], Routing::RoundRobin, 10.0, limited, in_turn);
}

#[test]
fn random_routing_uses_all_nodes_despite_redirects() {
    check([Redirects(1), Answers, Redirects(1)], Routing::Random, 100.0, ONCE, |paths| {
        // 200 draws: the mean is 66.7, and the standard deviation 6.7.
        (0..3).all(|node| (40..=93).contains(&paths.iter().filter(|path| path[0] == node).count()))
    });
}

#[test]
fn a_bound_client_never_leaves_its_node() {
    for (routing, node) in [(Routing::Node(1), 1), (Routing::Local, 0), (Routing::LocalFrom(1), 1)] {
        for failing in [Silent, Redirects(2)] {
            check([failing, failing, Answers], routing, 10.0, RETRY, |paths| {
                paths.iter().all(|path| *path == [node, node])
            });
        }
    }
}

#[test]
fn each_hedged_copy_goes_to_another_node() {
    for routing in [Routing::Sticky, Routing::Random, Routing::RoundRobin] {
        check([Slow; 3], routing, 70.0, HEDGE, |paths| {
            paths.iter().all(|path| path.len() == 3 && (0..3).all(|node| path.contains(&node)))
        });
    }
}

#[test]
fn a_hedged_copy_does_not_move_a_sticky_client() {
    check([Slow, Silent, Silent], Routing::StickyFrom(0), 70.0, HEDGE, |paths| {
        paths.iter().all(|path| path[0] == 0)
    });
}

#[test]
fn redirected_and_rejected_copies_earn_no_further_copies() {
    let copies = |path: &[usize]| path.iter().filter(|node| **node != 0).count();
    for other in [Redirects(0), Rejects] {
        check([Slow, other, other], Routing::StickyFrom(0), 5.0, HEDGE, |paths| {
            paths.iter().all(|path| copies(path) == 2)
        });
    }
}
