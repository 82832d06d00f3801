// The scenario's text, to be edited and run; and its verdicts over many seeds.

const find = (id) => document.getElementById(`p-${id}`);

/** How many seeds are judged. */
const SEEDS = 100;

/** A world apart from its seed, as a text. */
const unseeded = (request) => JSON.stringify({ ...request, seed: null });

export class Editor {
  constructor(live) {
    this.live = live;
    const on = (id, event, action) => find(id).addEventListener(event, action);
    on('scenario', 'submit', (event) => {
      event.preventDefault();
      this.run();
    });
    on('text', 'keydown', (event) => {
      if (event.key === 'Enter' && (event.ctrlKey || event.metaKey)) this.run();
    });
    on('library', 'change', () => this.pick(find('library').value));
    on('many', 'click', () => this.judge());
    on('save', 'click', () => this.save());
    on('open', 'click', () => find('file').click());
    on('file', 'change', () => this.open(find('file').files[0]));
    this.fill();
  }

  /** Shows or hides it. Answers whether it is there. */
  async toggle() {
    const isOpen = !find('scenario').toggleAttribute('hidden');
    if (!isOpen) return;
    find('text').focus({ preventScroll: true });
    find('library').scrollIntoView({ block: 'nearest' });
    if (find('library').options.length > 1) return;
    await this.live.work('Loading…', async () => {
      const { names } = await this.live.engine.ask('library');
      const others = names.filter((name) => name !== find('library').value);
      find('library').append(...others.map((name) => new Option(name)));
    });
  }

  /** The page shows another run. Verdicts of many seeds stay only if they are of its scenario. */
  shown() {
    if (this.judged !== unseeded(this.live.world.request())) find('seeds').replaceChildren();
  }

  /** Writes the world into the form. */
  fill() {
    const { world } = this.live;
    const library = find('library');
    if (![...library.options].some(({ value }) => value === world.name)) library.prepend(new Option(world.name));
    library.value = world.name;
    find('text').value = world.text;
    find('text').setSelectionRange(0, 0);
    find('seed').value = world.seed ?? this.live.about?.seed ?? '';
  }

  /** Reads the form into the world. Answers how to take that back. */
  read() {
    const { world } = this.live;
    const { text: shown, seed } = world;
    // A text field has line feeds only.
    const text = find('text').value;
    if (text !== world.text.replaceAll('\r\n', '\n')) world.text = text;
    world.seed = find('seed').value.trim() || null;
    return () => { [world.text, world.seed] = [shown, seed]; };
  }

  async run(isSame = true) {
    const undo = this.read();
    const ran = await this.live.play(isSame);
    if (ran) find('seed').value = this.live.about.seed;
    else undo();
    this.live.draw();
    return ran;
  }

  /** Opens a scenario of the library, or the recorded one again. */
  async pick(name) {
    const { live } = this;
    await live.work('Loading…', async () => {
      const { source } = live.world;
      live.world.become(name === source.name ? source : { name, text: (await live.engine.ask({ show: name })).text });
    });
    await live.play(false);
    this.fill();
  }

  /** Judges the scenario with many seeds; a click on one that failed shows its run. */
  async judge() {
    const { live } = this;
    // The page still shows the last run, so its world stays.
    const undo = this.read();
    const world = live.world.request();
    undo();
    this.judged = unseeded(world);
    const counts = { pass: 0, fail: 0, unknown: 0 };
    const failed = [];
    const summary = document.createElement('p');
    const list = document.createElement('ul');
    find('seeds').replaceChildren(summary, list);
    const say = () => {
      const done = counts.pass + counts.fail + counts.unknown;
      const parts = Object.entries(counts).filter(([, count]) => count > 0).map(([verdict, count]) => `${count} ${verdict}`);
      summary.textContent = `${done} of ${SEEDS} seeds: ${parts.join(', ')}`;
    };
    await live.work(`Running ${SEEDS} seeds…`, () => live.engine.judge(world, SEEDS, (run) => {
      counts[run.verdict] += 1;
      say();
      if (run.verdict === 'fail') failed.push(run);
    }));
    failed.sort((a, b) => a.seed - b.seed);
    list.append(...failed.map((run) => this.failure(run)));
  }

  failure({ seed, not_passed: checks }) {
    const item = document.createElement('li');
    const button = item.appendChild(document.createElement('button'));
    [button.type, button.className, button.textContent] = ['button', 'p-text', `Seed ${seed}`];
    button.addEventListener('click', () => {
      find('seed').value = seed;
      this.run(false);
    });
    const names = checks.filter(({ verdict }) => verdict === 'fail').map(({ name }) => name);
    item.append(`: ${names.join(', ')}`);
    return item;
  }

  /** Runs a file of the user's, without the changes that were made to another scenario. */
  async open(file) {
    if (!file) return;
    const bytes = new Uint8Array(await file.arrayBuffer());
    const encoding = { '255,254': 'utf-16le', '254,255': 'utf-16be' }[bytes.subarray(0, 2)] ?? 'utf-8';
    find('file').value = '';
    try {
      find('text').value = new TextDecoder(encoding, { fatal: true }).decode(bytes);
    } catch {
      this.live.complain(new Error(`${file.name} is not valid ${encoding.toUpperCase()}; save it as UTF-8`));
      return;
    }
    find('seed').value = '';
    const { world } = this.live;
    const { made } = world;
    world.made = [];
    if (!(await this.run(false))) world.made = made;
    this.live.draw();
  }

  /** Saves the text under the name that the command line in the panel has. */
  save() {
    const undo = this.read();
    const { text, file } = this.live.world;
    undo();
    const link = document.createElement('a');
    link.href = URL.createObjectURL(new Blob([text], { type: 'text/plain' }));
    link.download = `${file.split('/').at(-1).replace(/\.ron$/, '')}.ron`;
    link.click();
    setTimeout(() => URL.revokeObjectURL(link.href), 1000);
  }
}
