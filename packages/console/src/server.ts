import { join } from 'node:path';
import { gateway } from '@flotilla/gateway';
import { app } from 'flotilla';
import { run } from 'flotilla/run';
import { consoleVerifier } from './access.ts';
import { AuditLog } from './audit-log.ts';
import { BulkActions } from './bulk-actions.ts';
import { Faults } from './faults.ts';
import type { ConsoleOptions } from './options.ts';
import { processesOn } from './processes.ts';
import { consoleService } from './service.ts';

const page = new URL('../dist/page/', import.meta.url);

/** Runs the console as a separate app behind a gateway, so its requests are not among the telemetry that it shows. */
export async function serveConsole(
	options: ConsoleOptions,
	token: string,
): Promise<AsyncDisposable> {
	const { collector, directory, injectFault, tls } = options;
	const { store, listener } = collector;
	const auth = consoleVerifier(options, token);
	await using opened = new AsyncDisposableStack();
	const audit = opened.use(new AuditLog(join(directory, 'audit.sqlite')));
	const service = consoleService({
		store,
		remote: options.remote,
		processes: () => processesOn(options.dataDirectories()),
		audit,
		bulk: opened.use(new BulkActions(audit)),
		faults: opened.use(injectFault && new Faults(injectFault, store)),
	});
	const fleet = opened.use(
		await run(app('console', [service]), {
			dataDir: join(directory, 'console'),
			operations: false,
			logLevel: 'error',
		}),
	);
	opened.use(
		await gateway(fleet, {
			listener,
			auth,
			...(tls && { tls }),
			title: 'Flotilla console',
			pages: [{ at: '/', directory: page }],
			limits: { drainMs: 1_000 },
		}),
	);
	return opened.move();
}
