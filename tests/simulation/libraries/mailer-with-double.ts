import { app } from 'flotilla';
import { resourceDouble } from 'flotilla/testing';
import { mailer, mailServer } from './mailer.ts';

let count = 0;

export default app('mail', [
	mailer,
	resourceDouble(mailServer, { send: () => ({ id: `m${++count}` }) }),
]);
