//! Lists the assumptions and simplifications that apply to a requirements file, for the report.

use sim_core::SimDuration;

use super::requirements_file::{COUNT_MAX, Disaster};
use super::summary::format_ms;
use super::traffic::{FAILURE_RATE_MAX, KEYS_MAX, LoadTest, Traffic};
use super::{Study, failures};

impl Study {
    /// Returns the assumptions behind the recommendation, as sentences.
    #[must_use]
    pub fn assumptions(&self) -> Vec<String> {
        let file = self.requirements();
        let (survives, in_words) = (
            |failure| file.survives.contains(&failure),
            |span: SimDuration| format_ms(Some(span.as_ms_f64())),
        );
        let (length, simulated) =
            (failures::length(file.downtime), failures::simulated_length(file.downtime));
        let (traffic, fails) = (Traffic::during_failures(&file), !file.survives.is_empty());
        let load_seeds = LoadTest::of(&file).seeds_max();
        let all = [
            (
                fails,
                format!(
                    "Lost writes are counted at {:.0} writes/s. An operator promotes a standby in {} (`promotion_time`).",
                    traffic.writes,
                    in_words(file.promotion_time)
                ),
            ),
            (
                survives(Disaster::Region) && file.regions.len() == 2 && file.witness.is_none(),
                "Two regions cannot tell a failure from a partition. For automatic failover, name a third region in `witness`.".into(),
            ),
            (
                survives(Disaster::Zone) || survives(Disaster::Region),
                "A zone or region comes back with its disks. If it does not, writes that only it had are lost: add `Node` to \
                 `survives` to test the loss of a disk."
                    .into(),
            ),
            (survives(Disaster::Zone) && file.zones.is_empty(), "Each region has three zones (`zones`).".into()),
            (
                fails && length > simulated,
                format!(
                    "A failure lasts {}, of which {} are simulated. A design that is still down by then counts as down until the failure ends.",
                    in_words(length),
                    in_words(simulated)
                ),
            ),
            (
                fails && file.downtime >= SimDuration::secs(3_600) && file.data_loss > SimDuration::ZERO,
                "Restoring one server from a backup may meet these limits too; it is not simulated.".into(),
            ),
            (
                Traffic::stated(&file).total() > FAILURE_RATE_MAX,
                format!(
                    "Latency and cost are measured at the full load. Failures are simulated at {:.0} operations/s, on nodes that are \
                     slower in proportion.",
                    traffic.total()
                ),
            ),
            (
                load_seeds < self.plan.seeds.end - self.plan.seeds.start,
                format!("The full load runs with the first {load_seeds} of the seeds."),
            ),
            (
                file.keys > KEYS_MAX,
                format!(
                    "{KEYS_MAX} of the {} keys are simulated. Storage, sharding and the time to copy the data to a new node are not.",
                    file.keys
                ),
            ),
            (file.nodes > COUNT_MAX, format!("Designs have at most {COUNT_MAX} nodes, each with all data.")),
        ];
        all.into_iter().filter_map(|(applies, sentence)| applies.then_some(sentence)).collect()
    }
}
