import { app } from 'flotilla';
import { calendar } from './calendar.ts';
import { referrals } from './referrals.ts';
import { visits } from './visits.ts';

export default app('clinic', [calendar, referrals, visits]);
