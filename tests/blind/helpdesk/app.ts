import { app } from 'flotilla';
import { agents } from './agents.ts';
import { hours } from './hours.ts';
import { tickets } from './tickets.ts';

export default app('helpdesk', [tickets, agents, hours]);
