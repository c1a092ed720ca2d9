import type { ReplayVerdict } from '../features/sagas/runner/replay-check.ts';
import { nodeHost } from '../node/node-host.ts';
import { secretReader } from '../node/secret-file.ts';
import type { App } from '../service/app.ts';
import type { Service } from '../service/service.ts';
import { cipherOf } from '../service/stored-secrets.ts';
import { resolveLimits } from './resolve-limits.ts';
import type { RunOptions } from './run-options.ts';
import { readSettings } from './service-settings.ts';

/** Replays one result of the query `journals` of `SagasAdmin`. */
export type SagaChecker = (saga: {
	readonly service: string;
	readonly journal: string;
}) => Promise<ReplayVerdict>;

/**
 * Returns a function that says whether the code of an app can continue a saga of a live one. The app does not start: it opens
 * no database, no step runs, and its handlers can neither call nor read.
 *
 * @throws {FlotillaError} `FLOTILLA_CONFIGURATION`: a limit is invalid. The checker throws it for the settings of a service.
 */
export function sagaChecker(
	app: App,
	options: Pick<RunOptions, 'settings' | 'limits' | 'encryptionKey'> = {},
): SagaChecker {
	const host = nodeHost();
	const limits = resolveLimits(options.limits);
	const checkers = new Map<string, Promise<(journal: string) => Promise<ReplayVerdict>>>();
	const open = async (service: Service) => {
		const { checkerOf } = await import('../features/sagas/runner/offline-check.ts');
		const settings = await readSettings(app, [service], options.settings, host);
		const { encryptionKey: setting } = options;
		const keys = setting && secretReader("'encryptionKey'", setting)();
		const cipher = cipherOf(service, keys, host.crypto);
		return checkerOf(service, {
			host,
			limits,
			cipher,
			settings: settings.get(service.contract.name),
		});
	};
	return async ({ service: name, journal }) => {
		const service = app.services.find(({ contract }) => contract.name === name);
		if (service === undefined)
			return { verdict: 'unchecked', problem: `the app has no service '${name}'` };
		const checker = checkers.get(name) ?? open(service);
		checkers.set(name, checker);
		return (await checker)(journal);
	};
}
