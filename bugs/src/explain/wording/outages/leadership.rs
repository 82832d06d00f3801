//! Words why no working leader is elected, or why leaders do not stay.

use checks::findings::Kind;
use sim_core::records::terminology::Roles;
use sim_core::types::number::counted;

use crate::explain::case::Case;
use crate::explain::findings::Leadership;
use crate::explain::index::{Index, Line, Lines, Parties, actors_of, first_and_last};
use crate::explain::wording::Sentence;
use crate::explain::wording::phrases::{at, call, during, kinds, names, role, they, times, titled, trigger};

pub fn word(case: &Case<'_>, finding: &Leadership<'_>) -> Sentence {
    let run = case.run;
    match *finding {
        Leadership::Minority { operation, ref lines, ref reached, ref followers, is_exact } => {
            let request = lines[0];
            let holders = actors_of(reached);
            let most = if is_exact { "" } else { "at most " };
            let mut text =
                format!("{} accepts {} at {}", titled(run, request), call(run, operation), at(request.at));
            text += &format!(
                ". When the operation ends, it has {most}{} of {} copies",
                holders.len(),
                followers.len() + 1
            );
            text += &format!(" ({}), which is no majority", names(&holders));
            let others = names(followers.difference(&holders));
            text += &format!(": no message that it has sent since has reached {others}");
            Sentence::new(Kind::NoMajority, text, lines).citing(reached)
        }
        Leadership::CutOff { status, span, ref followers, ref heard, ref reaching } => {
            cut_off(status, span, followers, heard, reaching)
        }
        Leadership::NoWinner { ref candidacies, last, ref answers, ref lost, requests } => {
            no_winner(candidacies, last, answers, lost, requests)
        }
        Leadership::LeadersDown(ref downs) => Sentence::new(
            Kind::Election,
            format!("A leader goes down {}: {}", during(downs), names(actors_of(downs))),
            downs,
        ),
        Leadership::Depositions { ref all, example } => {
            let mut text = format!("{} down {}", they(&actors_of(all), "step"), during(all));
            text += &format!("; {} does so{}", example.who, trigger(run, example));
            Sentence::new(Kind::Election, text, &[example]).citing(all)
        }
        Leadership::Wins(ref wins) => {
            let (_, last) = first_and_last(wins);
            let text = format!("in all, {} {} {}", they(&actors_of(wins), "become"), last.name, during(wins));
            Sentence::new(Kind::Role, text, &[last]).citing(wins)
        }
        Leadership::Disruptors { ref candidacies, wins, count, depositions } => {
            let word = Roles::of(run.record).epoch().word();
            let mut text = format!("{}, with {}", standing(candidacies), counted(wins as u64, "win"));
            text += &format!(
                ". A leader steps down into such a higher {word} {}, of {depositions} in all",
                times(count)
            );
            Sentence::new(Kind::Election, text, candidacies)
        }
        Leadership::Silence { ref nodes, from, until, ref sends, usual } => {
            let mut text = format!(
                "From {} to {}, leaders send {}",
                at(from.at),
                at(until.at),
                counted(sends.len() as u64, "message")
            );
            text += &format!(" to {}, {}", names(nodes), shortfall(run, sends, usual));
            Sentence::new(Kind::Election, text, &[from, until]).citing(sends)
        }
        Leadership::Status { line, steps_down } => {
            let verb = if steps_down { "steps down to" } else { "becomes" };
            Sentence::new(
                Kind::Role,
                format!("{} {verb} {}{}", line.who, role(run, line), trigger(run, line)),
                &[line],
            )
        }
    }
}

fn standing(candidacies: &[&Line]) -> String {
    format!("{} for election {}", they(&actors_of(candidacies), "stand"), during(candidacies))
}

fn shortfall(run: &Index<'_>, sends: &[&Line], usual: Option<usize>) -> String {
    match usual {
        Some(usual) => format!("but up to {usual} to each other node"),
        None => format!("and {} of them arrive", sends.iter().filter_map(|sent| run.arrival(sent)).count()),
    }
}

fn cut_off(
    status: &Line,
    span: &[Line],
    followers: &Parties<'_>,
    heard: &Parties<'_>,
    reaching: &[&Line],
) -> Sentence {
    let first = &span[0];
    let last = &span[span.len() - 1];
    let whom = if heard.is_empty() { "none".into() } else { format!("only {}", names(heard)) };
    let mut text = format!("{} stays {} from {} to {}", status.who, status.name, at(first.at), at(last.at));
    text += &format!(
        " and does not step down, although of its {} it hears from {whom}",
        counted(followers.len() as u64, "peer")
    );
    text +=
        &format!(": with itself, {} of {} nodes, which is no majority", heard.len() + 1, followers.len() + 1);
    let reached = actors_of(reaching);
    if !reached.is_subset(heard) {
        text += &format!(". Its {} messages keep reaching {}", kinds(reaching), names(&reached));
        if !span.iter().any(|line| line.campaigns() && reached.contains(&*line.who)) {
            text += ", and none of these stands for election";
        }
    }
    Sentence::new(Kind::NoMajority, text, &[first, last, status]).citing(reaching)
}

fn no_winner(
    candidacies: &[&Line],
    last: &Line,
    answers: &[Lines<'_>],
    lost: &[&Line],
    requests: usize,
) -> Sentence {
    let text = format!("{}, and nobody has won by {}", standing(candidacies), at(last.at));
    let mut sentence = Sentence::new(Kind::Election, text, candidacies).citing(&[last]);
    for same in answers {
        sentence.add(format!("; {} {}", they(&actors_of(same), "answer"), same[0]), same);
    }
    if !lost.is_empty() {
        sentence
            .add(format!("; {} of {} never arrive", lost.len(), counted(requests as u64, "request")), lost);
    }
    sentence
}
