/** An app whose responses name the process that gave them, and that can be crashed. */
export const PROCESSES = `
import { app, contract, service } from 'flotilla';
import { z } from 'zod';

const Who = contract('who', {
	version: 1,
	queries: { am: { output: z.object({ i: z.int() }), http: 'GET /who', auth: 'public' } },
});
const Asker = contract('asker', {
	version: 1,
	queries: { ask: { output: z.object({ i: z.int() }), http: 'GET /ask', auth: 'public' } },
});
export default app('processes', [
	service(Who, () => ({ queries: { am: () => ({ i: process.pid }) } })),
	service(Asker, { needs: { who: Who } }, ({ call }) => ({ queries: { ask: () => call.who.am() } })),
]);
`;
