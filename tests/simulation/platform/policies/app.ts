import { setTimeout } from 'node:timers/promises';
import { app, service } from 'flotilla';
import { Sleeper } from './contracts.ts';

const sleeper = service(Sleeper, () => ({ queries: { sleep: ({ ms }) => setTimeout(ms) } }));

const policies = app('policies', [sleeper]);
export default policies;
