// Runs the office, its gateway, or both, as a process that a test can kill and measure. The argument is its options as JSON.
import { gateway } from '@flotilla/gateway';
import { postgres } from '@flotilla/postgres';
import { run, staticRegistry } from 'flotilla/run';
import office from './app.ts';
import { auth, type ProcessOptions, fleetToken as token } from './testing-office.ts';

const {
	dataDir,
	bucket = {},
	database,
	role,
	service,
	aheadMs,
}: ProcessOptions = JSON.parse(process.argv[2] ?? '');
if (aheadMs !== undefined) {
	const { now } = Date;
	Date.now = () => now() + aheadMs;
}
const registry = staticRegistry(service ? { documents: [service] } : {});
const fleet = await run(office, {
	dataDir,
	logLevel: 'error',
	settings: { bucket },
	...(database !== undefined && { databases: postgres({ url: database, layout: 'schema' }) }),
	...(role === 'gateway' && { serve: [], transport: { token, registry } }),
	...(role === 'service' && {
		transport: { token, registry, listen: { host: '127.0.0.1', port: 0 } },
	}),
});
const server =
	role === 'service' ? undefined : await gateway(fleet, { port: 0, docs: false, auth });
process.on('message', () =>
	process.send?.({
		rssBytes: process.memoryUsage.rss(),
		peakBytes: process.resourceUsage().maxRSS * 1_024,
		cpu: process.cpuUsage(),
	}),
);
process.on('disconnect', () => process.exit());
process.send?.({ url: server?.url, address: fleet.address });
