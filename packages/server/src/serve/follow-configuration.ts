import { isDeepStrictEqual } from 'node:util';
import type { Gateway } from '@flotilla/gateway';
import type { Fleet } from 'flotilla/run';
import type { Settings } from '../config/config.ts';
import { fileVersion } from '../config/file-version.ts';
import { configFileOf, readConfigVersion } from '../config/read-config.ts';
import { schema } from '../config/schema.ts';
import { isObject, leavesOf } from '../config/value-types.ts';
import { WatchedFiles } from '../config/watched-files.ts';
import { gatewayRulesOf } from './gateway-rules.ts';
import type { Launch } from './launch.ts';

/** Applies each change of the configuration file to the gateway, or logs why it cannot. `undefined` without a file. */
export function followConfiguration(
	{ config, sources, settings }: Launch,
	fleet: Fleet,
	gateway: Gateway,
): Disposable | undefined {
	const file = configFileOf(sources);
	if (file === undefined) return undefined;
	const { telemetry } = fleet;
	const reload = async (): Promise<void> => {
		const next = await readConfigVersion(config, sources, fileVersion(file));
		const fixed = changesNeedingRestart(settings, next);
		if (fixed.length > 0) throw new Error(`A change of ${fixed.join(', ')} needs a restart.`);
		await gateway.reconfigure(await gatewayRulesOf(next, fleet));
		telemetry.log('info', 'the gateway uses the changed configuration', {});
	};
	const watched = new WatchedFiles();
	watched.use(file, fileVersion(file));
	const follow = async (): Promise<never> => {
		for (;;) {
			await watched.changes();
			await reload().catch((cause: unknown) => {
				const error = cause instanceof Error ? cause.message : String(cause);
				telemetry.log('error', 'the changed configuration is rejected, so the old one stays', {
					error,
				});
			});
		}
	};
	follow().catch(({ name, message: error }: Error) => {
		if (name === 'AbortError') return;
		telemetry.log('error', 'the configuration is no longer watched', { error });
	});
	return watched;
}

function changesNeedingRestart(before: Settings, after: Settings): readonly string[] {
	const changed = [...leavesOf(schema)].filter(([key, { type, isReloadable }]) => {
		const [old, now] = [valueAt(before, key), valueAt(after, key)];
		// Each run of the file creates new clients, such as `postgres({ url })`, which hide their options.
		if (isReloadable || (type.isOpaque && isObject(old) && isObject(now))) return false;
		return !isDeepStrictEqual(comparable(old), comparable(now));
	});
	return changed.map(([key]) => key);
}

function valueAt(settings: Settings, key: string): unknown {
	return key.split('.').reduce<unknown>((value, name) => Object(value)[name], settings);
}

/** Each run of the file creates new functions, so compare their source. */
function comparable(value: unknown): unknown {
	if (typeof value === 'function') return String(value);
	if (!isObject(value) || Object.getPrototypeOf(value) !== Object.prototype) return value;
	return new Map(Object.entries(value).map(([key, item]) => [key, comparable(item)]));
}
