// A process of `flotilla up`.

import { endAfterParent } from '../process/orphan-watch.ts';
import { projectOf } from '../project/project.ts';
import { runProject } from '../project/run-project.ts';
import { startApp } from '../project/running-app.ts';
import { configNamed } from '../project/settings-options.ts';
import { edgeAddresses } from '../run/addresses.ts';
import type { MemberMessage, MemberRequest } from './messages.ts';
import { NetworkCut } from './network-cut.ts';

const { path, typed } = JSON.parse(process.argv[2] ?? '') as MemberRequest;
endAfterParent();
const cut = new NetworkCut();
const project = projectOf(path, configNamed(typed));
await runProject({
	...{ project, typed, arguments: [] },
	start: async (app, settings) => {
		const features = [...app.features, cut.feature];
		const running = await startApp({ ...app, features }, settings, { project, typed });
		const { edge, fleet } = running;
		const message: MemberMessage = {
			...(fleet.address && { address: fleet.address }),
			...(edge && { edge: edgeAddresses(edge.url, fleet.contracts, settings) }),
		};
		if (process.connected) process.send?.(message);
		return running;
	},
});
