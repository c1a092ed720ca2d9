// A process of `flotilla up` into which drills and the console can inject faults.

import { runMember } from '@flotilla/server/project';
import { callDelay } from './call-delay.ts';
import { NetworkCut } from './network-cut.ts';

await runMember([new NetworkCut().feature, callDelay]);
