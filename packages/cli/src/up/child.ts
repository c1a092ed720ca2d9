// A process of `flotilla up`.

import { gatewayAddresses, projectOf } from '@flotilla/server/cli';
import { runProject } from '@flotilla/server/project';
import { endAfterParent } from '../process/orphan-watch.ts';
import { callDelay } from './call-delay.ts';
import type { MemberMessage, MemberRequest } from './messages.ts';
import { NetworkCut } from './network-cut.ts';

const { path, flags, defaults, stopMs } = JSON.parse(process.argv[2] ?? '') as MemberRequest;
endAfterParent(stopMs);
const cut = new NetworkCut();
await runProject({
	project: projectOf(path, flags),
	flags,
	arguments: [],
	start: async ({ settings, serve }) => {
		const server = await serve(defaults, [cut.feature, callDelay]);
		const { gateway, fleet, addresses } = server;
		const message: MemberMessage = {
			addresses,
			...(gateway && { gateway: gatewayAddresses(gateway.url, fleet.contracts, settings) }),
		};
		if (process.connected) process.send?.(message);
		return server;
	},
});
