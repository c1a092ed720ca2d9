// The process of one server: `node server-process.ts MODULE_URL OPTION`. It communicates with the load
// generator over IPC.
import { serveParent } from '../harness/child-process.ts';
import type { ServerModule } from './measured-server.ts';

const [url = '', option = ''] = process.argv.slice(2);
const { serve } = (await import(url)) as ServerModule;
const server = await serve(option);

const calls = {
	port: () => server.port,
	handlerRuns: () => server.handlerRuns?.() ?? 0,
	prove: () => server.prove?.(),
};
export type ServerCalls = typeof calls;

serveParent(async () => calls);
process.on('disconnect', () => process.exit());
