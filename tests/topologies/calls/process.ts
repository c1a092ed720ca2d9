// The main function of a process that runs one service of the app. Its argument has the options as
// JSON.
import { run } from 'flotilla/run';
import app from './app.ts';
import { databasesOn, FLEET_TOKEN, type ProcessOptions, registryOf } from './testing-processes.ts';

const options = JSON.parse(process.argv[2] ?? '') as ProcessOptions;
const { serve, port, dataDir, ports } = options;
const fleet = await run(app, {
	serve,
	dataDir,
	transport: {
		listen: { host: '127.0.0.1', port },
		token: FLEET_TOKEN,
		...(options.postgres === undefined && { registry: registryOf(ports) }),
	},
	...(options.postgres !== undefined && {
		databases: databasesOn(options.postgres),
		limits: { databaseConnections: 4 },
	}),
	logLevel: 'error',
});
await fleet.ready();
process.send?.('ready');
process.on('disconnect', () => process.exit());
