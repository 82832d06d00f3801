//! Tests of the public API that external programs rely on: constructors, conversions, mixed node types and name
//! validation.

use std::time::Duration;

use sim_core::clients::ClientConfig;
use sim_core::clients::workload::OperationKind;
use sim_core::engine::WorldConfig;
use sim_core::faults::{Fault, PlannedFault, Trigger, TriggerCondition};
use sim_core::records::Record;
use sim_core::{
    ConfigError, Context, Distribution, LinkConfig, Load, Node, PartitionShape, Peer, Ratio, Reply, Request,
    SimDuration, Target, Time, Vocabulary, WorkloadConfig, World,
};

#[derive(Clone, Debug, Hash)]
enum Message {
    Question,
    Answer,
}

/// A node that uses the default message kinds and sizes.
struct Asker;

impl Node for Asker {
    type Config = ();
    type Message = Message;
    type Timer = ();
    const WORDS: Option<Vocabulary> =
        Some(Vocabulary { roles: &["asker"], marks: &["heard"], messages: &[] });

    fn boot((): &(), ctx: &mut Context<'_, Message, ()>) -> Asker {
        ctx.arm((), SimDuration::ms(10));
        Asker
    }
    fn on_message(&mut self, _: Peer, _: Message, ctx: &mut Context<'_, Message, ()>) {
        ctx.mark("heard");
    }
    fn on_timer(&mut self, (): (), ctx: &mut Context<'_, Message, ()>) {
        ctx.send(Peer::node(1), Message::Question);
    }
}

/// A node that defines message kinds and sizes.
struct Answerer;

impl Node for Answerer {
    type Config = ();
    type Message = Message;
    type Timer = ();
    const MESSAGE_KINDS: &'static [&'static str] = &["question", "answer"];
    const WORDS: Option<Vocabulary> =
        Some(Vocabulary { roles: &["answerer"], marks: &["asked"], messages: Answerer::MESSAGE_KINDS });

    fn boot((): &(), _: &mut Context<'_, Message, ()>) -> Answerer {
        Answerer
    }
    fn on_message(&mut self, from: Peer, _: Message, ctx: &mut Context<'_, Message, ()>) {
        ctx.mark("asked");
        ctx.send(from, Message::Answer);
    }
    fn on_timer(&mut self, (): (), _: &mut Context<'_, Message, ()>) {}
    fn on_request(&mut self, request: Request, ctx: &mut Context<'_, Message, ()>) {
        ctx.reply(request.id, Reply::done());
    }
    fn message_bytes(_: &Message) -> u32 {
        1_000
    }
    fn message_kind(message: &Message) -> &'static str {
        match message {
            Message::Question => "question",
            Message::Answer => "answer",
        }
    }
    fn refusal(message: &Message) -> Option<Message> {
        matches!(message, Message::Question).then_some(Message::Answer)
    }
}

sim_core::node_kinds! {
    enum Either { Asker(Asker), Answerer(Answerer) }
    #[derive(Clone)]
    enum EitherConfig;
    messages Message, timers ();
}

#[test]
fn a_cluster_has_what_any_of_its_kinds_defines() {
    assert_eq!(Either::MESSAGE_KINDS, ["question", "answer"]);
    assert_eq!(Either::message_kind(&Message::Answer), "answer");
    assert_eq!(Either::message_bytes(&Message::Answer), 1_000);
    assert!(Either::refusal(&Message::Question).is_some() && Either::refusal(&Message::Answer).is_none());
    let words = Either::WORDS.expect("both list their words");
    assert_eq!((words.roles, words.marks), (&["asker", "answerer"][..], &["heard", "asked"][..]));
}

fn config() -> WorldConfig<EitherConfig> {
    let load = Load::Closed { think: Distribution::Fixed(SimDuration::ms(100)) };
    let clients = ClientConfig::new(1, load, WorkloadConfig::new(vec![(OperationKind::Increment, 1.0)], 0));
    let link = LinkConfig::with_latency(Distribution::Fixed(SimDuration::ms(1)));
    let mut config = WorldConfig::new(1, 1, EitherConfig::Asker(()), link, vec![clients]);
    let mut answerers = config.groups[0].clone();
    answerers.config = EitherConfig::Answerer(());
    config.groups.push(answerers);
    config
}

#[test]
fn a_cut_strikes_the_messages_of_one_kind() {
    let marks = |only: &str| {
        let mut config = config();
        let (clients, share, only) = (false, Ratio::ONE, Some(only.to_string()));
        let cut = Fault::Partition { shape: PartitionShape::Isolate, clients, share, message_kind: only };
        config.faults.push(PlannedFault::new(Trigger::At(SimDuration::ZERO), Target::One, cut));
        let world = World::<Either>::create(config)?;
        Ok(world.run_to_record().marks.keys().cloned().collect::<Vec<String>>())
    };
    assert_eq!(marks("question"), Ok(vec![]));
    assert_eq!(marks("answer"), Ok(vec!["asked".to_string()]));
    let wrong: ConfigError = marks("qestion").expect_err("no such messages");
    assert_eq!(wrong.path, "faults[0].fault");
    assert!(wrong.message.contains("question, answer"), "{wrong}");
}

#[test]
fn a_role_or_a_mark_that_no_node_has_is_refused() {
    let refusal = |when: Trigger, target: Target| {
        let mut config = config();
        config.faults.push(PlannedFault::new(when, target, Fault::Pause));
        World::<Either>::create(config).err().map(|error| error.path)
    };
    let on = |event: TriggerCondition| Trigger::On {
        event,
        after: SimDuration::ZERO,
        skip: 0,
        times: 1,
        from: SimDuration::ZERO,
    };
    assert_eq!(refusal(Trigger::At(SimDuration::ZERO), Target::Role("asker".into())), None);
    assert_eq!(
        refusal(Trigger::At(SimDuration::ZERO), Target::Role("leader".into())),
        Some("faults[0].target".into())
    );
    assert_eq!(refusal(on(TriggerCondition::Mark("heard".into())), Target::One), None);
    assert_eq!(
        refusal(on(TriggerCondition::Mark("herd".into())), Target::One),
        Some("faults[0].when".into())
    );
}

#[test]
fn a_run_ends_where_its_schedule_does() {
    let world = World::<Either>::create(config()).expect("a sound configuration");
    let end = world.end();
    let record = world.run_to_record();
    assert_eq!((record.ended, end), (Time(10_000_000_000), Time(10_000_000_000)));
    assert!(!record.history.entries.is_empty());
}

#[test]
fn durations_convert() {
    assert_eq!(SimDuration::from(Duration::from_millis(3)), SimDuration::ms(3));
    assert_eq!(Duration::from(SimDuration::us(7)), Duration::from_micros(7));
    assert_eq!(SimDuration::from(Duration::MAX), SimDuration::FOREVER);
}

#[test]
fn configurations_and_records_can_move_to_other_threads() {
    fn movable<T: Send + Sync + 'static>() {}
    movable::<WorldConfig<EitherConfig>>();
    movable::<ConfigError>();
    movable::<Record>();
}
