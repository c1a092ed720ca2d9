import type { UpTools } from '@flotilla/server/cli';

/** Adds the console and injected faults to `flotilla up`. */
export const upTools: UpTools = {
	entry: new URL('./child', import.meta.url),
	openConsole: async (collector, { root, data, processes, host }) => {
		const { serveConsole } = await import('../console/serve.ts');
		const { isLoopback } = await import('../dev/developer.ts');
		const { faults } = await import('../drill/faults.ts');
		return serveConsole(collector, {
			data,
			processes,
			isDevelopment: isLoopback(host),
			injectFault: ({ kind, forMs, signal, ...victim }) =>
				faults[kind]([{ ...victim, fleet: root }], forMs, signal),
		});
	},
};
