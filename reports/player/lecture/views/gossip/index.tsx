// The gossip view: the spread of an update, replicas that converge, or who suspects whom.

import type { View } from '../../view.ts';
import { digestScene } from './digest-scene.tsx';
import { shows } from './facts.ts';
import { membershipScene } from './membership-scene.tsx';
import { spreadScene } from './spread-scene.tsx';

export const gossip: View = {
  name: 'gossip',
  scene(run) {
    if (shows(run, 'knowledge')) return spreadScene(run);
    if (shows(run, 'beliefs')) return membershipScene(run);
    return shows(run, 'digest') ? digestScene(run) : null;
  },
};
