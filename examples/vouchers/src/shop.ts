// The process of one shop. `town.ts` starts it.
import { once } from 'node:events';
import { app } from 'flotilla';
import { run, staticRegistry } from 'flotilla/run';
import { lyingHost } from './liar.ts';
import { vouchers } from './vouchers.ts';

const [{ dataDir, settings, token, isLiar }] = await once(process, 'message');
process.on('disconnect', () => process.exit());

const fleet = await run(app('shop', [vouchers]), {
	dataDir,
	logLevel: 'warn',
	settings: { vouchers: settings },
	// Only the shop's own till knows this token.
	transport: { listen: { host: '127.0.0.1', port: 0 }, registry: staticRegistry({}), token },
	...(isLiar && { host: lyingHost(settings, () => process.send?.('lied')) }),
});
process.send?.(fleet.address);
