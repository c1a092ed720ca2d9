import { app, contract, service } from 'flotilla';
import { notes } from '../../../../packages/flotilla/src/admin/testing-notes.ts';

const desk = service(
	contract('desk', { version: 1 }),
	{ migrations: [], uses: [notes] },
	() => ({}),
);

export default app('office', [desk]);
