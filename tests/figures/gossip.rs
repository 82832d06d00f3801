//! Tests of epidemic protocols against published results, mainly Demers et al. 1987 (see the references in ../shared).

use scenarios::runner::{RunOptions, run};

/// Runs scenario `name` with overrides and returns each metric's mean over the seeds.
fn means<const N: usize>(name: &str, set: &[&str], seeds: u64, metrics: [&str; N]) -> [f64; N] {
    let set: Vec<String> = set.iter().map(|text| (*text).to_string()).collect();
    let loaded = scenarios::resolve::load(name, &set).unwrap_or_else(|error| panic!("{error}"));
    let mut sums = [0.0; N];
    for seed in 1..=seeds {
        let outcome = run(&loaded, seed, &RunOptions { unchecked: true });
        for (sum, metric) in sums.iter_mut().zip(metrics) {
            *sum += outcome.metrics.get(metric).copied().unwrap_or_else(|| panic!("no metric {metric}"));
        }
    }
    sums.map(|sum| sum / seeds as f64)
}

/// Asserts that `ours` is within the relative tolerance `share` of the published value.
fn close(what: &str, ours: f64, theirs: f64, share: f64) {
    assert!((ours / theirs - 1.0).abs() <= share, "{what}: ours {ours:.4}, published {theirs}");
}

/// A duration long enough for every node to stop spreading. Pulling nodes poll in every cycle, so longer runs only cost
/// time.
const ROUNDS: &str = "run.duration=\"50s\"";

/// A row of one of the paper's tables: k, residue (share of nodes never reached), traffic (messages per node), and the
/// mean and last round in which a node hears the rumor.
type Row = (u32, f64, f64, f64, f64);

/// Asserts that the results match a row of the paper, within the tolerances from the references. The last round may
/// differ by one cycle.
fn row_holds(name: &str, interest: &str, seeds: u64, (k, residue, traffic, _, last): Row) -> [f64; 4] {
    let interest = format!("model.Rumor.interest={interest}");
    let set = [interest.as_str(), ROUNDS];
    let ours = means(name, &set, seeds, ["residue", "traffic", "rounds_last", "rounds_mean"]);
    println!("{name} k={k}: {ours:?}");
    let share = if residue < 0.01 { 0.2 } else { 0.12 };
    close("residue", ours[0], residue, share);
    close("traffic", ours[1], traffic, 0.04);
    assert!((ours[2] - last).abs() <= 2.0, "t_last: ours {}, published {last}", ours[2]);
    ours
}

/// Reproduces table 2 of the paper: nodes push the rumor, and stop with probability 1/k after each send ("blind,
/// coin").
#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn blind_coins_push() {
    let table = [
        (2, 0.20, 1.6, 17.0, 33.0),
        (3, 0.060, 2.8, 15.0, 32.0),
        (4, 0.021, 3.9, 14.1, 32.0),
        (5, 0.008, 4.9, 13.8, 32.0),
    ];
    for row in table {
        let ours = row_holds("gossip/rumor-variants", &format!("Coin(k: {}.0)", row.0), 200, row);
        // The paper's relation for push: residue s = e^-m, where m is the traffic.
        close("residue against e^-traffic", libm::log(ours[0]), -ours[1], 0.03);
    }
}

/// Reproduces table 1 of the paper: nodes push the rumor, and stop after k sends to nodes that already knew it
/// ("feedback, counter").
#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn feedback_counters_push() {
    let table = [
        (1, 0.18, 1.7, 11.0, 16.8),
        (2, 0.037, 3.3, 12.1, 16.9),
        (3, 0.011, 4.5, 12.5, 17.4),
        (4, 0.0036, 5.6, 12.7, 17.5),
        (5, 0.0012, 6.7, 12.8, 17.7),
    ];
    for row in table {
        let seeds = if row.1 < 0.01 { 300 } else { 100 };
        let interest = format!("Counter(k: {}, resets: true)", row.0);
        let ours = row_holds("gossip/demers-table-1", &interest, seeds, row);
        assert!((ours[2] - row.4).abs() < 1.0, "t_last: ours {}, published {}", ours[2], row.4);
    }
}

/// Reproduces table 3 of the paper: nodes pull the rumor, and a node stops spreading it after k consecutive cycles in
/// which no requester needed it.
///
/// For k = 3, four nodes in a million are never reached, so sixty runs miss at most about one node. When so few are
/// missed, the mean round equals that of pull without stopping, which is known exactly.
#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn feedback_counters_pull() {
    let [_, exact] = pull_rounds(1000);
    for row in [(1, 0.031, 2.7, exact, 17.6), (2, 0.00058, 4.5, exact, 15.4)] {
        let seeds = if row.1 < 0.01 { 150 } else { 60 };
        let interest = format!("Counter(k: {}, resets: true)", row.0);
        let ours = row_holds("gossip/demers-table-3", &interest, seeds, row);
        // Pull first waits until some node polls the rumor's origin. That wait has a standard deviation of 1.33 rounds.
        let error = 3.0 * 1.33 / (seeds as f64).sqrt();
        assert!(
            row.0 == 1 || (ours[3] - exact).abs() < 0.05 + error,
            "t_ave: ours {}, exact {exact}",
            ours[3]
        );
        assert!((ours[2] - row.4).abs() < 0.1 + 1.5 * error, "t_last: ours {}, published {}", ours[2], row.4);
    }
    let set = ["model.Rumor.interest=Counter(k: 3, resets: true)", ROUNDS];
    let [residue, traffic, last] =
        means("gossip/demers-table-3", &set, 60, ["residue", "traffic", "rounds_last"]);
    println!("k=3: {residue} {traffic} {last}");
    let left_out = residue * 1000.0 * 60.0;
    assert!(left_out < 2.5, "{left_out} nodes left out in sixty runs");
    close("traffic", traffic, 6.1, 0.04);
    assert!((last - 14.0).abs() < 0.7, "t_last: ours {last}, published 14.0");
}

/// Simulates push with feedback and a counter in a plain loop, without the event engine. Returns residue, traffic, mean
/// round and last round.
fn plain_push(k: u32, seed: u64) -> [f64; 4] {
    const NODES: usize = 1000;
    let mut rng = sim_core::Rng::from_key(seed);
    let (mut heard, mut counts) = ([u32::MAX; NODES], [0_u32; NODES]);
    let (mut telling, mut sent, mut cycle) = (vec![0_usize], 0_u32, 0);
    heard[0] = 0;
    while !telling.is_empty() {
        cycle += 1;
        let (mut still, mut new) = (Vec::new(), Vec::new());
        for node in telling {
            let other = rng.below(NODES as u64 - 1) as usize;
            let other = if other >= node { other + 1 } else { other };
            sent += 1;
            if heard[other] == u32::MAX {
                heard[other] = cycle;
                new.push(other);
            }
            counts[node] = if heard[other] == cycle { 0 } else { counts[node] + 1 };
            if counts[node] < k {
                still.push(node);
            }
        }
        still.append(&mut new);
        telling = still;
    }
    let those: Vec<f64> =
        heard.iter().filter(|round| **round != u32::MAX).map(|round| f64::from(*round)).collect();
    let (count, last) = (those.len() as f64, those.iter().copied().fold(0.0, f64::max));
    [1.0 - count / NODES as f64, f64::from(sent) / NODES as f64, those.iter().sum::<f64>() / count, last]
}

/// The engine must match `plain_push`. Both agree with the paper's residue, traffic and last round. Both differ by one
/// to three rounds from the paper's mean round (t_ave, 12.1 for this row).
#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn a_plain_loop_comes_to_the_same() {
    let seeds = 300;
    let names = ["residue", "traffic", "rounds_mean", "rounds_last"];
    let ours = means("gossip/demers-table-1", &[], seeds, names);
    let mut plain = [0.0; 4];
    for seed in 1..=seeds {
        for (sum, value) in plain.iter_mut().zip(plain_push(2, seed)) {
            *sum += value / seeds as f64;
        }
    }
    println!("ours {ours:?}, plain {plain:?}");
    // These are measured per-run standard deviations. Allow four standard errors of the difference.
    for (index, deviation) in [0.0064, 0.034, 0.078, 1.04].into_iter().enumerate() {
        let error = 4.0 * deviation * (2.0 / seeds as f64).sqrt();
        let (ours, plain) = (ours[index], plain[index]);
        assert!((ours - plain).abs() < error, "{}: ours {ours}, plain {plain} ± {error}", names[index]);
    }
}

/// Checks the rounds needed to reach all nodes, by cluster size. The tolerance is 0.3 plus three standard errors of the
/// mean over seeds.
///
/// Pull varies most, because nothing spreads until some node polls the origin: its standard deviation is 1.33 rounds at
/// every size. The exact mean for pull is known, since each cycle is one binomial draw. At 10,000 nodes that mean is
/// 17.50, at the edge of the published 17.8 ± 0.3, so the test compares with both the exact and the published value.
#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn rounds_until_all_have_heard() {
    let table =
        [(100, 200, [12.3, 9.8, 6.5]), (1_000, 60, [18.0, 13.8, 9.2]), (10_000, 12, [23.8, 17.8, 11.6])];
    for (nodes, seeds, published) in table {
        for (exchange, theirs) in ["Push", "Pull", "PushPull"].into_iter().zip(published) {
            let set = [
                format!("cluster.nodes={nodes}"),
                format!("model.Rumor.exchange={exchange}"),
                "checks=[]".to_string(),
            ];
            let set: Vec<&str> = set.iter().map(String::as_str).collect();
            let pull = exchange == "Pull";
            let seeds = if pull { 4 * seeds } else { seeds };
            let [ours, residue] = means("gossip/ten-vs-thousand", &set, seeds, ["rounds_last", "residue"]);
            assert_eq!(residue, 0.0);
            let deviation: f64 = if pull { 1.33 } else { 0.0 };
            let errors = 3.0 * deviation / (seeds as f64).sqrt();
            println!("{exchange} n={nodes}: {ours}, three standard errors {errors}");
            assert!(
                (ours - theirs).abs() <= 0.3 + errors,
                "{exchange}, {nodes} nodes: ours {ours}, published {theirs}"
            );
            if pull {
                let [exact, _] = pull_rounds(nodes);
                println!("exact {exact}");
                assert!((ours - exact).abs() <= errors, "pull, {nodes} nodes: ours {ours}, exact {exact}");
            }
        }
    }
}

/// For synchronous pull, returns the mean number of cycles until all n nodes have heard the rumor, and until an average
/// node has heard it. Samples the Markov chain directly: with i informed nodes, a cycle informs Binomial(n-i, i/(n-1))
/// more.
fn pull_rounds(nodes: u32) -> [f64; 2] {
    let (mut rng, samples) = (sim_core::Rng::from_key(1), 4_000_000 / u64::from(nodes));
    let (mut rounds, mut waits) = (0u64, 0u64);
    for _ in 0..samples {
        let mut know = 1;
        while know < nodes {
            waits += u64::from(nodes - know);
            let asked = f64::from(know) / f64::from(nodes - 1);
            know += (0..nodes - know).map(|_| u32::from(rng.chance(asked))).sum::<u32>();
            rounds += 1;
        }
    }
    [rounds as f64 / samples as f64, waits as f64 / samples as f64 / f64::from(nodes)]
}

/// Diverged databases converge soon after the partition heals, and a Merkle tree sends fewer bytes than a full
/// comparison.
#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn databases_converge_after_a_partition() {
    let of = |compare: &str| {
        let set = format!("model.AntiEntropy.compare={compare}");
        means("gossip/partition-heals", &[&set], 3, ["converged_after_heal_ms", "bytes_per_node"])
    };
    let (full, checksum, merkle) = (of("Full"), of("Checksum"), of("Merkle(depth: 6)"));
    println!("full {full:?} checksum {checksum:?} merkle {merkle:?}");
    for [ms, _] in [full, checksum, merkle] {
        assert!(ms > 0.0 && ms < 10_000.0, "{ms} ms for fifty nodes that compare every second");
    }
    assert!(merkle[1] < full[1] / 2.0 && checksum[1] < full[1], "bytes a node");
}

/// Links with lower hop counts replace longer ones (Plumtree §3.8). This shortens the path to the farthest node without
/// adding redundancy.
#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn a_broadcast_tree_shortens_its_paths() {
    let of = |threshold: &str| {
        let set = format!("model.Plumtree.tree.threshold={threshold}");
        let metrics = ["last_hop_mean", "coverage_min", "redundancy"];
        means("gossip/plumtree-shorter-paths", &[&set], 5, metrics)
    };
    let (kept, shortened) = (of("None"), of("Some(2)"));
    println!("kept {kept:?} shortened {shortened:?}");
    assert!(shortened[0] < 0.8 * kept[0], "{} hops, and {} without", shortened[0], kept[0]);
    assert_eq!((kept[1], shortened[1]), (1.0, 1.0), "everybody gets everything");
    assert!((shortened[2] - kept[2]).abs() < 0.005, "{} and {}", shortened[2], kept[2]);
}

/// The tree sends each payload about once per node, and flooding sends it several times. Both reach every running node.
#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn a_broadcast_tree_repairs_itself() {
    let calm = ["faults=[]"];
    let [covered, tree] = means("gossip/plumtree-repair", &calm, 2, ["coverage_min", "redundancy"]);
    let flood = [calm[0], "model.Plumtree.tree.prune=false"];
    let [flooded, flooding] = means("gossip/plumtree-repair", &flood, 2, ["coverage_min", "redundancy"]);
    println!("coverage {covered} and {flooded}, redundancy {tree} and {flooding}");
    assert_eq!((covered, flooded), (1.0, 1.0), "all nodes are up and get every broadcast");
    assert!(tree < 0.2 && flooding > 1.5, "redundancy {tree} with the tree, {flooding} flooding");
    let [coverage, reliability] = means("gossip/plumtree-repair", &[], 3, ["coverage", "reliability"]);
    println!("with crashes: coverage {coverage}, reliability {reliability}");
    assert!(reliability > 0.99, "reliability {reliability} among those who are up");
    // A fifth of the nodes is down for a third of the broadcasts.
    assert!((0.9..0.96).contains(&coverage), "coverage {coverage}");
}

/// Plumtree accepts any failure detector that does not need the send times of keep-alives.
#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn a_broadcast_tree_takes_any_detector() {
    let named = |detector: &str| format!("model.Plumtree.tree.detector={detector}");
    for detector in [
        "NfdE(interval: \"500ms\", margin: \"500ms\", window: 20)",
        "Phi(threshold: 8.0, window: 50, first: \"500ms\", deviation_min: \"50ms\", law: Normal)",
    ] {
        let set = named(detector);
        let [reliability, first] =
            means("gossip/plumtree-repair", &[&set], 2, ["reliability", "first_suspicion_ms"]);
        println!("{detector}: reliability {reliability}, the first neighbour gives up after {first} ms");
        assert!(reliability > 0.99 && first < 2_000.0, "{detector}: {reliability}, {first} ms");
    }
    let refused = scenarios::resolve::load(
        "gossip/plumtree-repair",
        &[named("NfdS(interval: \"500ms\", shift: \"500ms\")")],
    );
    let reason = refused.err().map(|error| error.to_string()).unwrap_or_default();
    assert!(reason.contains("must know when they are sent"), "{reason}");
}

/// Push-sum takes O(log n + log 1/ε) rounds (Kempe, Dobra & Gehrke, theorem 3.1), so each thousandfold gain in
/// precision adds the same number of rounds.
#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn averages_converge_exponentially() {
    let rounds = |tolerance: &str| {
        let set = format!("model.PushSum.tolerance={tolerance}");
        let set = [set.as_str(), "run.duration=\"120s\""];
        let [ms, share] = means("gossip/average", &set, 5, ["settled_ms_last", "settled_share"]);
        assert_eq!(share, 1.0, "all nodes are within {tolerance}");
        ms / 1e3
    };
    let (coarse, fine, finest) = (rounds("0.01"), rounds("0.00001"), rounds("0.00000001"));
    println!("rounds until all are within 1e-2, 1e-5, 1e-8: {coarse} {fine} {finest}");
    let (step, next) = (fine - coarse, finest - fine);
    assert!((5.0..25.0).contains(&step), "{step} rounds for a factor of a thousand");
    assert!((step - next).abs() < 4.0, "as many for the next: {step} and {next}");
}

/// Runs the million-node scenario with 100,000 nodes to save time. It should take slightly more than log2 n + ln n
/// rounds.
#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn the_million_scales_down() {
    let set = ["cluster.nodes=100000"];
    let [rounds, residue] = means("gossip/million", &set, 1, ["rounds_last", "residue"]);
    println!("100,000 nodes: {rounds} rounds");
    assert_eq!(residue, 0.0);
    assert!((rounds - 28.1).abs() < 3.0, "{rounds}");
}

/// The stop condition "all nodes have heard" adapts to the cluster size.
#[test]
fn a_run_that_ends_with_the_last_node_follows_the_size() {
    for nodes in [10, 300] {
        let set = format!("cluster.nodes={nodes}");
        let [residue, traffic] = means("gossip/ten-vs-thousand", &[&set], 3, ["residue", "traffic"]);
        assert_eq!(residue, 0.0);
        assert!(
            traffic < 15.0,
            "{nodes} nodes: it ends when all have heard, not at 100 s: traffic {traffic}"
        );
    }
}
