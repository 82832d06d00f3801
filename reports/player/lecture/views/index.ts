// The views of the families. A run gets the first one that its model has the facts for.

import type { View } from '../view.ts';
import { consensus } from './consensus/index.tsx';
import { gossip } from './gossip/index.tsx';
import { log } from './log/index.tsx';
import { quorum } from './quorum/index.tsx';
import { services } from './services/index.tsx';

export const VIEWS: View[] = [services, log, quorum, consensus, gossip];
