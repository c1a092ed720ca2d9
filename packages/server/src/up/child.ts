// A process of `flotilla up` in production.

import { runMember } from './run-member.ts';

await runMember([]);
