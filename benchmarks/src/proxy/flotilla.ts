import assert from 'node:assert/strict';
import { proxy } from '@flotilla/gateway';
import { serve as serveApp } from '@flotilla/server';
import { app } from 'flotilla';
import type { MeasuredServer } from '../load/measured-server.ts';
import { processDirectory } from '../load/scratch.ts';

/** A gateway with default settings that passes everything on to a port of this machine. */
export async function serve(upstreamPort: string): Promise<MeasuredServer> {
	const { gateway } = await serveApp({
		app: app('proxy', []),
		dataDir: processDirectory(),
		logLevel: 'error',
		port: 0,
		routes: [proxy('/*', { to: `http://127.0.0.1:${upstreamPort}`, auth: 'public' })],
	});
	assert.ok(gateway);
	return { port: gateway.address.port, handlerRuns: () => 0 };
}
