// The gate's sample of the browser tests. It needs no engine in the page.

import { after, test } from 'node:test';
import { firstVisit } from './course.js';
import { close, open } from './page.js';
import { serve } from './server.js';

const server = await serve();
after(() => Promise.all([close(), server.stop()]));

test('a student crashes a server of the sandbox, and solves a puzzle of the first lesson', async () => {
  const { page, end } = await open(server.address);
  await firstVisit(page);
  await end();
});
