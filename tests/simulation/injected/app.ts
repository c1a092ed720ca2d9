// Two agents can claim one ticket. The service gets its repository from here, so it never imports that module.
import { app } from 'flotilla';
import { ticketsOf } from './repository.ts';
import { deskWith } from './service.ts';

export default app('desk', [deskWith(ticketsOf)]);
