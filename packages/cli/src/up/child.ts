// A process of `flotilla up`.

import { projectOf } from '@flotilla/server/cli';
import { runProject, startInstances } from '@flotilla/server/project';
import { endAfterParent } from '../process/orphan-watch.ts';
import { gatewayAddresses } from '../run/addresses.ts';
import { callDelay } from './call-delay.ts';
import type { MemberMessage, MemberRequest } from './messages.ts';
import { NetworkCut } from './network-cut.ts';

const {
	path,
	typed,
	appDir,
	sharesPort = false,
} = JSON.parse(process.argv[2] ?? '') as MemberRequest;
endAfterParent();
const cut = new NetworkCut();
const project = projectOf(path, typed);
await runProject({
	project,
	typed,
	arguments: [],
	start: async (app, settings) => {
		const features = [...app.features, cut.feature, callDelay];
		const running = await startInstances({ ...app, features }, settings, {
			project,
			typed,
			appDir,
			sharesPort,
		});
		const { gateway, fleet, addresses } = running;
		const message: MemberMessage = {
			addresses,
			...(gateway && { gateway: gatewayAddresses(gateway.url, fleet.contracts, settings) }),
		};
		if (process.connected) process.send?.(message);
		return running;
	},
});
