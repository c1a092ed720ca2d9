import type { Account, Auth, Session, User, Verification } from 'better-auth';
import { getAuthTables } from 'better-auth/db';
import { betterAuth as createAuth } from 'better-auth/minimal';
import type { Invitation, Member, Organization } from 'better-auth/plugins/organization';
import { type Feature, FlotillaError, type Writer } from 'flotilla';
import { type FeatureParts, feature } from 'flotilla/feature';
import { callingContext, type FeatureMembers, requireDatabase } from 'flotilla/internal';
import { serviceAdapter } from './adapter.ts';
import { type AuthHandlers, handlersOf } from './commands.ts';
import type { Transactions } from './journal.ts';
import { migrations } from './migrations.ts';
import { type AuthOptions, completeOptions } from './options.ts';
import { Tables } from './tables.ts';

/** Better Auth in a service. */
export interface ServiceAuth<Options extends AuthOptions> {
	/** The handlers of `authCommands`: `commands: { ...auth.commands }`. */
	readonly commands: AuthHandlers;
	/** Its server API, for handlers. Each write commits at once, apart from the `tx` of a command. A query cannot write. */
	readonly api: Auth<Options>['api'];
}

/** The member that `betterAuth` adds to the environment. */
export interface AuthEnvironment {
	/**
	 * Configures Better Auth on the database of this service. Call it once, before the service returns its handlers.
	 *
	 * @throws {FlotillaError} `FLOTILLA_SERVICE_INVALID`: an option cannot work, or the service has no database.
	 */
	betterAuth<Options extends AuthOptions>(options: Options): ServiceAuth<Options>;
}

/** The rows of Better Auth by model. Declare those of further plugins in this interface. */
export interface AuthModels {
	readonly user: User;
	readonly session: Session;
	readonly account: Account;
	readonly verification: Verification;
	readonly organization: Organization;
	readonly member: Member;
	readonly invitation: Invitation;
}

/** The member that a service with `betterAuth` may return. */
export interface AuthHooks<T> {
	/**
	 * Functions by model, which run in the transaction that commits a new row, under the rules of `tx`. If one throws, that
	 * transaction writes nothing.
	 */
	readonly onCreated?: {
		readonly [Model in keyof AuthModels]?: (row: AuthModels[Model], t: T) => unknown;
	};
}

/** The members that `betterAuth` adds to a service. */
export interface AuthMembers extends FeatureMembers {
	readonly environment: AuthEnvironment;
	readonly implementation: AuthHooks<this['~t']>;
}

type Hooks = Readonly<Record<string, (row: never, t: Writer) => unknown>>;

interface Configured {
	readonly models: readonly string[];
	readonly start: () => Promise<void>;
	hooks: Hooks;
}

/**
 * Adds Better Auth to a service, and its tables to the service's database.
 *
 * @example
 * service(Identity, { migrations: [], uses: [betterAuth], settings }, ({ betterAuth, settings }) => ({
 * 	commands: betterAuth({ ...settings, emailAndPassword: { enabled: true } }).commands,
 * 	onCreated: { user: ({ id }, t) => t.emit.signedUp({ id }) },
 * }));
 */
export const betterAuth: Feature<AuthMembers> = feature({
	name: 'betterAuth',
	migrations,
	create(parts) {
		const services = new Map<string, Configured>();
		return {
			environmentOf: ({ contract: { name } }) => ({
				betterAuth(options: AuthOptions) {
					if (services.has(name)) reject(name, 'calls betterAuth() twice');
					const { auth, configured } = configure(options, name, parts);
					services.set(name, configured);
					return { commands: handlersOf(auth), api: auth.api };
				},
			}),
			implementationMembers: {
				onCreated({ contract: { name } }, hooks: Hooks) {
					const configured =
						services.get(name) ?? reject(name, 'has onCreated, but does not call betterAuth()');
					const unknown = Object.keys(hooks).find((model) => !configured.models.includes(model));
					if (unknown !== undefined)
						reject(
							name,
							`has onCreated.${unknown}, but its models are ${configured.models.join(', ')}`,
						);
					configured.hooks = hooks;
				},
			},
			async start() {
				for (const { start } of services.values()) await start();
			},
		};
	},
}) as Feature<AuthMembers>;

function configure(
	given: AuthOptions,
	service: string,
	parts: FeatureParts,
): { readonly auth: Auth; readonly configured: Configured } {
	const unit = requireDatabase(parts.units.get(service), service);
	const { database, handles } = unit;
	const options = completeOptions(given, service, parts);
	const tables = new Tables(options);
	const transactions: Transactions = {
		read: async (work) => unit.read(contextOf(service, 'read'), work),
		async write<T>(work: (t: Writer) => Promise<T>) {
			const outcome = await unit.transaction(contextOf(service, 'write'), undefined, work);
			// Only a transaction with an idempotency key has another outcome.
			return (outcome as { readonly result: T }).result;
		},
	};
	const hookOf = (model: string) => configured.hooks[model];
	const auth = createAuth<typeof options>({
		...options,
		database: (all: typeof options) =>
			serviceAdapter(all, { transactions, dialect: database.dialect, tables, hookOf }),
	});
	// `start` reports the failure.
	auth.$context.catch(() => {});
	const configured: Configured = {
		models: Object.keys(getAuthTables(options)),
		hooks: {},
		async start() {
			await auth.$context;
			const missing = await tables.missingIn((work) =>
				database.snapshot((session) => work(handles.reader(session))),
			);
			if (missing.length > 0)
				reject(
					service,
					`lacks tables or columns of Better Auth. Append a migration with this SQL:\n\n${missing.join(';\n')};\n\nThen start again`,
				);
		},
	};
	return { auth, configured };
}

function contextOf(service: string, access: 'read' | 'write'): ReturnType<typeof callingContext> {
	const context = callingContext(service, 'betterAuth');
	if (context.inTransaction) {
		const message = `'${service}' called Better Auth inside a transaction.`;
		throw new FlotillaError('FLOTILLA_TX_NESTED', message);
	}
	const { operation } = context as { readonly operation?: { readonly kind: string } };
	if (access === 'read' || operation?.kind !== 'query') return context;
	throw new FlotillaError(
		'FLOTILLA_TX_OUTSIDE_COMMAND',
		`A query of '${service}' made Better Auth write.`,
	);
}

function reject(service: string, problem: string): never {
	throw new FlotillaError('FLOTILLA_SERVICE_INVALID', `The service '${service}' ${problem}.`);
}
