import { hostname } from 'node:os';
import { app, service } from 'flotilla';
import { feature } from 'flotilla/feature';
import { Desk, Greeter } from './contracts.ts';

const greeter = service(Greeter, () => ({ queries: { greet: () => ({ by: hostname() }) } }));

const withPeers = feature({
	name: 'peers',
	create: ({ peers }) => ({ environmentOf: () => ({ peers }) }),
});

const desk = service(
	Desk,
	{ needs: { greeter: Greeter }, uses: [withPeers] },
	({ call, peers }) => ({
		queries: {
			greet: () => call.greeter.greet(),
			greeters: () => [...(peers.instances?.links ?? [])],
		},
	}),
);

const crowd = app('crowd', [greeter, desk]);
export default crowd;
