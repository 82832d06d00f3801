// The library: its topics, and the runs of a topic or of a search. Each run opens in the player.

import { useMemo } from 'preact/hooks';
import {
  capitalized,
  isTable,
  linksOf,
  playerOf,
  readSubjects,
  type Scenario,
  scenarios,
  tokensOf,
} from './content.ts';
import { anchorOf } from './markdown.tsx';
import { matches, Search, useParameter } from './search.tsx';

interface Group {
  topic: string;
  /** The question of the topic. */
  summary: string;
  title: string;
  members: Scenario[];
}

/** One group per folder, as the table in library.md names them. A folder without an entry goes to the last topic. */
function readGroups(): Group[] {
  const rows = tokensOf('library').findLast(isTable)?.rows ?? [];
  const folders = Map.groupBy(scenarios, ({ name }) => name.slice(0, name.indexOf('/')));
  const groups: Group[] = [];
  for (const [topic, summary, cell] of rows) {
    for (const { href, text } of linksOf(cell)) {
      const folder = href.replace(/.*\/|\.md$/g, '');
      groups.push({
        topic: topic?.text ?? '',
        summary: summary?.text ?? '',
        title: text,
        members: folders.get(folder) ?? [],
      });
      folders.delete(folder);
    }
  }
  const { topic = '', summary = '' } = groups.at(-1) ?? {};
  return [
    ...groups,
    ...[...folders].map(([folder, members]) => ({ topic, summary, title: capitalized(folder), members })),
  ];
}

export function Library() {
  const groups = useMemo(readGroups, []);
  const subjects = useMemo(readSubjects, []);
  const [query, setQuery] = useParameter('q');
  const [topic, setTopic] = useParameter('topic');
  const topics = [...new Set(groups.map((group) => group.topic))];
  const found = groups.map((group) => {
    const isFound = ({ name, about, tags, story }: Scenario) =>
      matches(query, [group.topic, group.title, name, about, story, subjects.get(name), ...tags].join(' '));
    return { ...group, members: group.members.filter(isFound) };
  });
  const within = (wanted: string) =>
    found.filter((group) => group.members.length > 0 && [group.topic, ''].includes(wanted));
  const count = (wanted: string) => within(wanted).flatMap(({ members }) => members).length;
  return (
    <main>
      <header class="c-head">
        <h1>Library</h1>
        <p>
          Protocols, design mistakes, and the bugs and outages of real systems. Open a run, step through it, and change
          it.
        </p>
      </header>
      <Search
        hint="Search: stale read, Kafka, incident…"
        query={query}
        onInput={setQuery}
        found={`${count(topic)} of ${scenarios.length} runs`}
      />
      {query || topic ? (
        <>
          <nav class="c-chips" aria-label="Topics">
            {['', ...topics].map((own) => (
              <button key={own} type="button" class="c-chip" aria-pressed={own === topic} onClick={() => setTopic(own)}>
                {capitalized(own || 'all topics')} <small>{count(own)}</small>
              </button>
            ))}
          </nav>
          {within(topic).map((group) => (
            <Shelf key={group.title} {...group} />
          ))}
        </>
      ) : (
        <div class="c-cards c-topics">
          {topics.map((own) => (
            <Topic key={own} topic={own} groups={within(own)} />
          ))}
        </div>
      )}
      {count(topic) === 0 && (
        <p class="c-note">No run matches. Try {count('') > 0 ? 'another topic' : 'other words'}.</p>
      )}
    </main>
  );
}

function Topic({ topic, groups }: { topic: string; groups: Group[] }) {
  const address = `?topic=${encodeURIComponent(topic)}`;
  return (
    <section class="c-card">
      <h2>
        <a href={address}>{capitalized(topic)}</a>
        <small>{groups.flatMap(({ members }) => members).length} runs</small>
      </h2>
      <p>{groups[0]?.summary}</p>
      <nav class="c-chips" aria-label={capitalized(topic)}>
        {groups.map(({ title, members }) => (
          <a key={title} class="c-chip" href={`${address}#${anchorOf(title)}`}>
            {title} <small>{members.length}</small>
          </a>
        ))}
      </nav>
    </section>
  );
}

function Shelf({ title, members }: Group) {
  return (
    <section>
      <h2 id={anchorOf(title)}>{title}</h2>
      <div class="c-cards c-runs">
        {members.map(({ name, about, tags }) => (
          <a key={name} class="c-card" href={playerOf(name)}>
            <p>{about}</p>
            <small>
              <code>{name}</code>
              {tags.map((tag) => (
                <mark key={tag}>{tag}</mark>
              ))}
            </small>
          </a>
        ))}
      </div>
    </section>
  );
}
