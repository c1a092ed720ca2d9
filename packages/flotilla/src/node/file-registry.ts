import { readFileSync, watchFile } from 'node:fs';
import { FlotillaError } from '../errors/flotilla-error.ts';
import { type Endpoint, type Registry, staticRegistry } from '../host/registry.ts';
import { RegistryListeners } from '../host/registry-listeners.ts';

const POLL_INTERVAL_MS = 500;

/**
 * Creates a registry that follows a JSON file: `{ "orders": [{ "host": "10.0.0.4", "port": 7400 }] }`. Write
 * the file as a whole, by renaming another one. While it is missing or malformed, its last content counts.
 *
 * @throws {FlotillaError} `FLOTILLA_CONFIGURATION`: the file exists and is malformed.
 */
export function fileRegistry(path: string): Registry {
	let known = staticRegistry(readInstances(path) ?? {});
	const listeners = new RegistryListeners();
	const reload = (): void => {
		try {
			const instances = readInstances(path);
			if (instances === undefined) throw new Error(`${path} does not exist.`);
			known = staticRegistry(instances);
		} catch (error) {
			// Its writer is not finished, or mistaken. The last content still counts.
			listeners.failed(path, error);
			return;
		}
		listeners.read(path);
		listeners.changed();
	};
	watchFile(path, { interval: POLL_INTERVAL_MS, persistent: false }, reload);
	return {
		instancesOf: (service) => known.instancesOf(service),
		onChange: listeners.onChange,
		onFailure: (listener) => {
			const end = listeners.onFailure(listener);
			// The file may have been missing from the start, as after a mistake in its name.
			reload();
			return end;
		},
	};
}

type Instances = Readonly<Record<string, readonly Endpoint[]>>;

/** Returns the content of the file; `undefined` if there is none. */
function readInstances(path: string): Instances | undefined {
	let text: string;
	try {
		text = readFileSync(path, 'utf8');
	} catch (error) {
		if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined;
		throw error;
	}
	const instances = parsed(text);
	if (isRecord(instances) && Object.values(instances).every(areEndpoints)) {
		return instances as Instances;
	}
	const message = `${path} is not a registry: it must map each service to a list of { "host", "port" }, with a port from 1 to 65535.`;
	throw new FlotillaError('FLOTILLA_CONFIGURATION', message);
}

function parsed(text: string): unknown {
	try {
		return JSON.parse(text);
	} catch {
		return undefined;
	}
}

function areEndpoints(value: unknown): boolean {
	return Array.isArray(value) && value.every((one) => isRecord(one) && isEndpoint(one));
}

function isEndpoint({ host, port, weight = 1, ...names }: Readonly<Record<string, unknown>>) {
	const { serverName = '', zone = '', release = '' } = names;
	return (
		[host, serverName, zone, release].every((name) => typeof name === 'string') &&
		Number.isInteger(port) &&
		Number(port) > 0 &&
		Number(port) <= 65_535 &&
		typeof weight === 'number' &&
		weight > 0
	);
}

function isRecord(value: unknown): value is Readonly<Record<string, unknown>> {
	return typeof value === 'object' && value !== null && !Array.isArray(value);
}
