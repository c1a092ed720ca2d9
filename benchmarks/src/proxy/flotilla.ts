import { gateway, proxy } from '@flotilla/gateway';
import { app } from 'flotilla';
import { run } from 'flotilla/run';
import type { MeasuredServer } from '../load/measured-server.ts';
import { processFolder } from '../load/scratch.ts';

/** A gateway with default settings that passes everything on to a port of this machine. */
export async function serve(upstreamPort: string): Promise<MeasuredServer> {
	const fleet = await run(app('proxy', []), { dataDir: processFolder(), logLevel: 'error' });
	const routes = [proxy('/*', { to: `http://127.0.0.1:${upstreamPort}`, auth: 'public' })];
	const { address } = await gateway(fleet, { port: 0, routes });
	return { port: address.port, handlerRuns: () => 0 };
}
