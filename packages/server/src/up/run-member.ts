import type { App } from 'flotilla';
import { gatewayAddresses } from '../commands/addresses.ts';
import { projectOf } from '../project/project.ts';
import { runProject } from '../project/run-project.ts';
import type { MemberMessage, MemberRequest } from './messages.ts';
import { endAfterParent } from './orphan-watch.ts';

/** The main function of a process of `flotilla up`. Adds `features` to the app. */
export async function runMember(features: App['features']): Promise<void> {
	const { path, flags, defaults, stopMs } = JSON.parse(process.argv[2] ?? '') as MemberRequest;
	endAfterParent(stopMs);
	await runProject({
		isPart: true,
		project: projectOf(path, flags),
		flags,
		arguments: [],
		start: async ({ settings, serve }) => {
			const server = await serve(defaults, features);
			const { gateway, fleet, addresses } = server;
			const message: MemberMessage = {
				addresses,
				...(gateway && { gateway: gatewayAddresses(gateway.url, fleet.contracts, settings) }),
			};
			if (process.connected) process.send?.(message);
			return server;
		},
	});
}
