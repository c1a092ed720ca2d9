// The smallest app with a database. The benchmark edits the mark in a copy of this file.
import { app, contract, service } from 'flotilla';
import { z } from 'zod';

const Marks = contract('marks', {
	version: 1,
	queries: { get: { output: z.object({ mark: z.string() }), http: 'GET /mark', auth: 'public' } },
});
const migrations = [{ name: '0001-marks', sql: 'create table marks (id text primary key)' }];

export default app('marks', [
	service(Marks, { migrations }, () => ({ queries: { get: () => ({ mark: 'mark-0' }) } })),
]);
