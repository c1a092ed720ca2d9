import type { OutputOf, Schema } from '../contract/schema.ts';
import { stringOf } from '../errors/error-text.ts';
import { FlotillaError } from '../errors/flotilla-error.ts';
import { rejectUnknownOptions } from '../errors/unknown-options.ts';
import { type FeatureInstance, type FeatureParts, feature } from './feature.ts';
import { withinDrainTime } from './lifecycle.ts';
import type { Resource, ResourceMethods } from './uses.ts';

/** The real form of a resource. */
export interface ResourceDefinition<Client, S extends Schema = never> {
	/**
	 * An object schema for the address and the secrets that `open` gets. `url` of the resource `mail` is the variable
	 * `MAIL_URL`, or `settings.mail.url` of `run()` and `flotilla.config.ts`. A double needs none.
	 */
	readonly settings?: S;
	/** Called once in each process that runs a service with the resource, before any service starts. An error fails the start. */
	readonly open: (settings: OutputOf<S>) => Client | Promise<Client>;
	/** Called after all services have stopped. An error, or taking longer than the limit `drainMs`, is only logged. */
	readonly close: (client: NoInfer<Client>) => unknown;
	/** The methods that may run twice without harm, such as reads. The simulator does not report their repetition. */
	readonly idempotent?: readonly NoInfer<MethodName<Client>>[];
}

/** The compiler checks the list once before it knows the result of `open`. */
type MethodName<Client> = object extends Client ? string : keyof ResourceMethods<Client> & string;

/**
 * Declares the client of an external system that has its own sockets, such as SMTP or Redis. A service that lists it in `uses`
 * gets its asynchronous methods under its name. A simulation never opens it: see `world.resource`, and `resourceDouble` of `flotilla/testing`.
 *
 * @param name 1 to 40 letters and digits, starting with a lowercase letter.
 * @throws {FlotillaError} `FLOTILLA_SERVICE_INVALID`: the name is invalid, or `open` or `close` is missing.
 *   `FLOTILLA_CONFIGURATION`: an option is unknown.
 * @example
 * const mail = resource('mail', {
 *   settings: z.object({ url: z.string() }),
 *   open: ({ url }) => createTransport(url),
 *   close: (transport) => transport.close(),
 * });
 * service(Notifier, { uses: [mail] }, ({ mail }) => ({ commands: { notify: (message) => mail.sendMail(message) } }));
 */
export function resource<
	const Name extends string,
	Client extends object,
	S extends Schema = never,
>(name: Name, definition: ResourceDefinition<Client, S>): Resource<Name, Client> {
	if (typeof name !== 'string' || !/^[a-z][a-zA-Z0-9]{0,39}$/.test(name)) {
		const message = `The resource name '${name}' must be 1 to 40 letters and digits, starting with a lowercase letter.`;
		throw new FlotillaError('FLOTILLA_SERVICE_INVALID', message);
	}
	const options = { settings: true, open: true, close: true, idempotent: true };
	rejectUnknownOptions(`resource('${name}')`, definition, options);
	const { settings, open, close, idempotent = [] } = definition;
	if (typeof open !== 'function' || typeof close !== 'function') {
		const message = `The resource '${name}' needs the functions \`open\` and \`close\`.`;
		throw new FlotillaError('FLOTILLA_SERVICE_INVALID', message);
	}
	const { create } = feature({ name, create: (parts) => instanceOf(name, definition, parts) });
	return { '~flotilla': 'resource', name, create, settings, idempotent };
}

/** Returns a stand-in for a resource, which passes each call to a function. It opens nothing, and accepts any settings. */
export function replacedResource<R extends Resource>(
	real: R,
	call: NonNullable<Resource['~double']>,
): R {
	const { name, settings } = real;
	const validate = (value: unknown) => ({ value });
	return {
		...real,
		settings: settings && { '~standard': { ...settings['~standard'], validate } },
		create: () => ({ environmentOf: () => ({ [name]: methodsOf(call) }) }),
		'~double': call,
	};
}

function instanceOf<Client extends object, S extends Schema>(
	name: string,
	{ open, close }: ResourceDefinition<Client, S>,
	parts: FeatureParts,
): FeatureInstance {
	let client: Client | undefined;
	const methods = methodsOf(async (method, args) => {
		if (client === undefined) {
			const message = `The resource '${name}' is not open, so '${method}' was not called. Use it in a handler, or in \`start\` or \`stop\`.`;
			throw new FlotillaError('FLOTILLA_UNAVAILABLE', message);
		}
		const member: unknown = Reflect.get(client, method);
		if (typeof member === 'function') return Reflect.apply(member, client, args);
		throw new TypeError(`The resource '${name}' has no method '${method}'.`);
	});
	return {
		environmentOf: () => ({ [name]: methods }),
		async start() {
			try {
				client = await open(parts.settings as OutputOf<S>);
			} catch (cause) {
				const message = `The resource '${name}' cannot be opened: ${stringOf(cause)}`;
				throw new FlotillaError('FLOTILLA_UNAVAILABLE', message, { cause });
			}
			if (Object(client) === client) return;
			client = undefined;
			throw new TypeError(`\`open\` of the resource '${name}' must return its client.`);
		},
		async close() {
			const opened = client;
			client = undefined;
			if (opened === undefined) return;
			await withinDrainTime(Promise.try(close, opened), parts).catch((error) => {
				const fields = { resource: name, error: stringOf(error) };
				parts.telemetry.log('warn', 'a resource did not close properly', fields);
			});
		},
	};
}

/** A service gets its environment before the client exists, so the methods are not known yet. */
function methodsOf(call: NonNullable<Resource['~double']>): object {
	const methods = new Map<string, unknown>();
	return new Proxy(Object.freeze({}), {
		get(target, name) {
			// Promises and JSON ask each object for these.
			if (typeof name === 'symbol' || name in target || name === 'then' || name === 'toJSON')
				return Reflect.get(target, name);
			return methods.getOrInsertComputed(
				name,
				() =>
					(...args: readonly unknown[]) =>
						call(name, args),
			);
		},
	});
}
