// The process of one server: `node server-process.ts MODULE_URL OPTION`. It communicates with the load
// generator over IPC.
import type { Listening, Question, Reply, ServerModule } from './measured-server.ts';

const [url = '', option = ''] = process.argv.slice(2);
const { serve } = (await import(url)) as ServerModule;
const server = await serve(option);

process.on('message', async (question: Question) => {
	const reply: Reply =
		question === 'runs' ? { runs: server.handlerRuns() } : { failed: await proofFailure() };
	process.send?.(reply);
});

async function proofFailure(): Promise<string | undefined> {
	try {
		await server.prove?.();
		return undefined;
	} catch (error) {
		return (error as Error).message;
	}
}

// Ctrl+C signals the whole process group. This process ends when its parent has ended.
process.on('SIGINT', () => {});
process.on('disconnect', () => process.exit());
const listening: Listening = { port: server.port };
process.send?.(listening);
