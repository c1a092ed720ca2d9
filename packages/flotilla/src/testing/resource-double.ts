import { FlotillaError } from '../errors/flotilla-error.ts';
import { replacedResource } from '../service/resource.ts';
import { isResource, type Resource, type ResourceMethods } from '../service/uses.ts';
import { testingLimits } from './limits.ts';

/** The methods of the double of a resource. A result needs only the fields that the app reads. */
export type DoubledMethods<Client> = {
	readonly [Name in keyof ResourceMethods<Client>]?: (
		...args: SignatureOf<ResourceMethods<Client>[Name]>['args']
	) => ResultLike<SignatureOf<ResourceMethods<Client>[Name]>['result']>;
};

type ResultLike<T> = unknown extends T ? unknown : Partial<T> | Promise<Partial<T>>;

/** A stand-in for a resource, which records its calls. */
export interface ResourceDouble<Name extends string, Client> extends Resource<Name, Client> {
	/** The arguments of the calls of each implemented method, oldest first; the last 1,000. */
	readonly calls: {
		readonly [Method in keyof ResourceMethods<Client>]?: readonly SignatureOf<
			ResourceMethods<Client>[Method]
		>['args'][];
	};
}

/** Those of a method's last four overloads that return a promise. Many clients have another one with a callback. */
type SignatureOf<Method> = Method extends {
	(...args: infer A): infer R;
	(...args: infer B): infer S;
	(...args: infer C): infer T;
	(...args: infer D): infer U;
}
	? Promised<A, R> | Promised<B, S> | Promised<C, T> | Promised<D, U>
	: never;

type Promised<Args, Result> =
	Result extends PromiseLike<infer Value>
		? { readonly args: Extract<Args, readonly unknown[]>; readonly result: Value }
		: never;

/**
 * Creates a stand-in for a resource. An app that lists it never opens the real one, and needs none of its settings.
 *
 * @param methods Those that the test needs. A call of any other one fails with `FLOTILLA_DOUBLE_INCOMPLETE`.
 * @throws {TypeError} `real` is no resource, or one of the methods is not a function.
 * @example
 * const outbox = resourceDouble(mail, { sendMail: () => ({ messageId: 'm1' }) });
 * await using fleet = await run(app('test', [notifier, outbox]), { dataDir });
 */
export function resourceDouble<Name extends string, Client>(
	real: Resource<Name, Client>,
	methods: NoInfer<DoubledMethods<Client>>,
): ResourceDouble<Name, Client> {
	if (!isResource(real)) throw new TypeError('Only a result of resource() can get this double.');
	const entries = Object(methods) === methods ? Object.entries(methods) : [];
	if (typeof methods !== 'object' || entries.some(([, one]) => typeof one !== 'function'))
		throw new TypeError(
			`The double of the resource '${real.name}' must be an object of functions.`,
		);
	const calls = Object.fromEntries(entries.map(([name]): [string, unknown[]] => [name, []]));
	const double = replacedResource(real, async (method, args) => {
		const seen = Object.hasOwn(calls, method) ? calls[method] : undefined;
		if (seen === undefined) {
			const message = `The double of the resource '${real.name}' does not implement '${method}', which was called.`;
			throw new FlotillaError('FLOTILLA_DOUBLE_INCOMPLETE', message);
		}
		if (seen.push(args) > testingLimits.recordedCalls) seen.shift();
		return Reflect.apply(Reflect.get(methods, method) as () => unknown, methods, args);
	});
	return Object.assign(double, { calls: calls as never });
}
