// Puzzles in the page, and their links on the command line. course.test.js solves each puzzle of the library.

import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { lecture, SCREENS } from './lecture.js';
import { close, folder } from './page.js';
import { serve } from './server.js';

const LIBRARY = new URL('../../../scenarios/library/puzzle/', import.meta.url);
const CLIPBOARD = { permissions: ['clipboard-read', 'clipboard-write'] };
const server = await serve('puzzle/cap-old-value');
after(() => Promise.all([close(), server.stop()]));

/** The exit code of `squall run … --json`, with the judgement. */
function grade(...options) {
  const { status, stdout, stderr } = spawnSync(process.env.SQUALL, ['run', ...options, '--json'], { encoding: 'utf8' });
  assert.ok(status < 2, stderr);
  return { status, ...JSON.parse(stdout).puzzle };
}

const answer = (player) => player.page.textContent('#l-answer');

async function copied(player, button) {
  await player.page.click(button);
  await player.page.waitForSelector(`${button}:text("Copied")`);
  return player.page.evaluate(() => navigator.clipboard.readText());
}

test('a finger solves a puzzle, and its link passes on the command line', async () => {
  const player = await lecture(`${server.address}#t=1s`, { ...SCREENS.phone, ...CLIPBOARD });
  assert.match(await answer(player), /^Not solved yetMoves: 0 of 1/);
  const ticks = () => player.page.locator('#l-answer i').allTextContents();
  assert.deepEqual(await ticks(), ['○', '✓']);
  assert.equal(await player.page.locator('#l-puzzle-hint').count(), 0);
  await player.page.tap('#l-ask-hint');
  assert.match(await player.page.textContent('#l-puzzle-hint'), /n1/);
  const untouched = grade(await copied(player, '#l-link'));
  assert.deepEqual([untouched.status, untouched.scenario], [1, 'puzzle/cap-old-value']);

  await player.touch('[data-link="1 2"]');
  assert.match(await answer(player), /^Predict to finish/);
  assert.equal(await player.page.locator('#l-hand-in, #l-bar-hand-in').count(), 0);
  await player.page.tap('#l-to-panel');
  await player.touch('#l-prediction button:text-is("1")');
  assert.match(await player.page.textContent('#l-prediction'), /✓ Right/);
  assert.match(await answer(player), /^✓ SolvedMoves: 1 of 1/);
  assert.deepEqual(await ticks(), ['✓', '✓']);
  const isInSight = (selector) =>
    player.page.locator(selector).evaluate((element) => {
      const { x, y, width, height } = element.getBoundingClientRect();
      return element.contains(document.elementFromPoint(x + width / 2, y + height / 2));
    });
  assert.ok(await isInSight('#l-bar-hand-in'));
  await player.page.tap('#l-to-panel');
  assert.ok(await isInSight('#l-changes li'));
  const [link, changes] = [await copied(player, '#l-bar-hand-in'), await player.changes()];
  const { status, solved } = grade(link);
  assert.deepEqual([status, solved], [0, true]);
  const cut = link.slice(0, link.indexOf('&faults='));
  assert.throws(() => grade(cut), /the link is damaged/);

  await player.page.tap('#l-start-over');
  await player.settled();
  assert.match(await answer(player), /^Not solved yetMoves: 0 of 1/);
  await player.page.evaluate((hash) => location.assign(hash), cut.slice(cut.indexOf('#')));
  await player.page.waitForSelector('.l-notice :text("This link was cut short")');
  await player.end();

  const handedIn = await serve(link);
  const teacher = await lecture(handedIn.address);
  assert.deepEqual([await teacher.changes(), await teacher.now()], [changes, '1.000 s']);
  await Promise.all([teacher.end(), handedIn.stop()]);
});

test('a student solves the variant of a name, and `grade` marks the link', async () => {
  const player = await lecture(`${server.address}#t=0s&scenario=puzzle/quorum-forgetful`, {
    ...SCREENS.laptop,
    ...CLIPBOARD,
  });
  const { page } = player;
  const enter = async (name) => {
    await page.click('#l-student summary');
    await page.fill('#l-name', '');
    await page.keyboard.type(name);
    await player.press('Enter');
  };
  const name = '<b>student</b> & 1';
  await enter(name);
  const variant = await page.textContent('#l-student');
  assert.ok(variant.startsWith(`${name}: variant`), variant);
  await player.touch('#l-prediction button:text-is("One")');
  assert.doesNotMatch(await page.textContent('#l-puzzle'), /All three|✗/);
  const [reader, read] = /reads at n(\d), at (\d+) s/.exec(variant).slice(1).map(Number);
  for (const time of [read - 1, read - 0.5]) {
    await player.seek(`${time}s`);
    for (const peer of [2, reader + 1]) await player.touch(`[data-peer="${peer}"]`);
  }
  await page.reload();
  await page.waitForSelector('#l-puzzle[data-solved="true"]');
  assert.match(await page.textContent('#l-prediction'), /✗ The answer is “All three”/);
  const link = await copied(player, '#l-hand-in');
  await enter('student-2');
  assert.match(await answer(player), /^Not solved yetMoves: 0/);
  await player.end();

  const renamed = link.replace(/student=[^&]*/, 'student=student-3');
  const input = `${name},${link}\nstudent-2,${link}\nstudent-3,${renamed}`;
  const options = ['grade', '-', '--puzzle', 'puzzle/quorum-forgetful', '--json'];
  const { rows } = JSON.parse(spawnSync(process.env.SQUALL, options, { input }).stdout);
  const results = rows.map(({ result }) => result);
  assert.deepEqual(results, ['solved', 'other name', 'not solved']);
  assert.equal(rows[0].puzzle.prediction.right, false);
});

test('homework asks for the name before the first move, and Back restores the moves of another name', async () => {
  const file = join(folder, 'homework.ron');
  writeFileSync(
    file,
    spawnSync(process.env.SQUALL, ['grade', '--puzzle', 'puzzle/quorum-forgetful', '--handout']).stdout,
  );
  const own = await serve(file);
  const player = await lecture(`${own.address}#t=1s`);
  const { page } = player;
  await player.touch('[data-peer="2"]');
  assert.deepEqual(
    [await player.changes(), await player.notice()],
    [[], 'Enter your name first. It selects your variant of the puzzle.'],
  );
  await page.fill('#l-name', 'student-1');
  await player.press('Enter');
  await player.touch('[data-peer="2"]');
  await page.click('#l-student summary');
  await page.fill('#l-name', 'student-2');
  await player.press('Enter');
  assert.deepEqual(await player.changes(), []);
  await page.goBack();
  await page.locator('#l-changes', { hasText: 'Crash n1' }).waitFor();
  await Promise.all([player.end(), own.stop()]);
});

test("a lecturer's puzzle travels in its link, and an edit of it is noticed", async () => {
  const file = join(folder, 'week-3.ron');
  const scenario = readFileSync(new URL('cap-old-value.ron', LIBRARY), 'utf8');
  const puzzle = `puzzle: (
    goal: "Make a <b>write</b> wait for both copies.",
    settings: [(label: "W", path: "model.Quorum.w", choices: ["One", "All"], labels: ["1", "2"])],
    solved: [Fails("latency")],
  ))`;
  const checked = scenario.replace(/checks: .*/, 'checks: [Latency(share: "100%", below: "300ms")],');
  const text = checked.slice(0, checked.indexOf('puzzle: (')) + puzzle;
  writeFileSync(file, text);
  const own = await serve(file);
  const player = await lecture(own.address, { ...SCREENS.lesson, ...CLIPBOARD });
  const choose = (label) => player.touch(`#l-puzzle [aria-label="W"] button:text-is("${label}")`);
  await choose('2');
  const link = await copied(player, '#l-hand-in');
  assert.equal(decodeURIComponent(link).includes(folder), false, 'the link tells no folder');
  assert.equal(grade(link, '--puzzle', file).status, 0);
  await choose('1');
  assert.match(await answer(player), /^Not solved yetMoves: 0/);

  const edited = `#scenario=week-3.ron&text=${encodeURIComponent(text.replace('Fails', 'Passes'))}`;
  await player.page.evaluate((hash) => location.assign(hash), edited);
  await player.page.waitForSelector('#l-answer :text("its text is edited")');
  assert.equal(grade(player.page.url(), '--puzzle', file).status, 1);
  await Promise.all([player.end(), own.stop()]);

  const elsewhere = await lecture(server.address + link.slice(link.indexOf('#')));
  assert.equal(await elsewhere.page.textContent('#l-goal'), 'Make a <b>write</b> wait for both copies.');
  assert.match(await answer(elsewhere), /^✓ Solved/);
  await elsewhere.end();
});
