import { type Contract, FlotillaError, type Needs, type Service, service } from 'flotilla';
import { type ExternalClient, rejectUnknownOptions } from 'flotilla/internal';
import { durableEvent, outboxMigration } from 'flotilla/internal/connectors';
import { z } from 'zod';
import { Url } from '../external/external-api.ts';
import { type SidecarEnvironment, sidecars } from './feature.ts';
import { handlersOf } from './handlers.ts';
import type { ExternalServiceOptions, SidecarService, SidecarSettings } from './options.ts';
import { servedContract } from './served-contract.ts';

const KNOWN = {
	command: true,
	directory: true,
	image: true,
	needs: true,
	on: true,
	retry: true,
	outbox: true,
	protocol: true,
	lock: true,
	responseBytes: true,
} as const;

/**
 * Makes a service whose code is an ordinary HTTP or gRPC server. Each instance is a sidecar of that server: it passes on calls
 * and events, and takes the server's own. Callers, jobs, sagas and the gateway treat it like any other service.
 *
 * A server that runs already is named by settings: for the contract `billing`, the variables `BILLING_URL` and `BILLING_TOKEN`,
 * `BILLING_LISTEN` for the address at which it reaches its sidecar, and with gRPC `BILLING_EVENTS_URL`.
 *
 * @throws {FlotillaError} `FLOTILLA_CONFIGURATION`: an option is unknown; `FLOTILLA_SERVICE_INVALID`: an option is invalid;
 *   `FLOTILLA_CONTRACT_INVALID`: HTTP cannot carry an operation.
 * @example
 * externalService(Billing, { command: ['python3', 'billing.py'], needs: { orders: Orders }, on: { orders: ['placed'] } });
 */
export function externalService<const N extends Needs = Readonly<Record<never, never>>>(
	contract: Contract,
	given: ExternalServiceOptions<N> = {},
): Service {
	rejectUnknownOptions('externalService', given, KNOWN);
	const options = given as ExternalServiceOptions;
	const { needs = {}, on = {}, retry, outbox, command, image } = options;
	const { protocol = contract.definition.grpc ? 'grpc' : 'http' } = options;
	const user = `The external service '${contract.name}'`;
	const problem = problemOf(contract, { ...options, protocol });
	if (problem !== undefined)
		throw new FlotillaError('FLOTILLA_SERVICE_INVALID', `${user} ${problem}.`);
	const events = Object.entries(on as Record<string, readonly string[]>).map(
		([need, names]) => [need, names.map((name) => durableEvent(user, needs[need], name))] as const,
	);
	const served = servedContract(contract, protocol);
	const implement = ({ sidecarWith, settings }: SidecarEnvironment) => {
		const sidecar = sidecarWith(settings);
		const subscriber = { handler: sidecar.deliver, retry };
		const subscribers = events.map(([need, types]) => [
			need,
			Object.fromEntries(types.map(({ name }) => [name, subscriber])),
		]);
		return { ...handlersOf(served, () => sidecar.client), on: Object.fromEntries(subscribers) };
	};
	const base = service(
		contract,
		{
			needs,
			uses: [sidecars],
			settings: settingsOf(options, protocol === 'grpc' && events.length > 0),
			migrations: outbox ? [outboxMigration] : [],
			...(outbox && { database: { dialect: 'postgres', schema: outbox.schema } }),
		},
		implement as never,
	);
	const server: SidecarService['server'] = {
		contract: served,
		protocol,
		command,
		image,
		options,
		subscribed: events.flatMap(([, types]) => types),
		handlersThrough: (client: ExternalClient) => handlersOf(served, () => client),
	};
	return { ...base, server };
}

function problemOf(
	{ definition, operations }: Contract,
	{ command, image, outbox, protocol, lock }: ExternalServiceOptions,
): string | undefined {
	const isText = (value: unknown): boolean => typeof value === 'string' && value !== '';
	if (command !== undefined && !(Array.isArray(command) && command[0] && command.every(isText)))
		return "needs a list as its `command`, such as ['python3', 'main.py']";
	if (image !== undefined && !isText(image)) return 'needs a name as its `image`';
	if (outbox !== undefined && !isText(outbox?.schema))
		return "needs a schema for its `outbox`, such as { schema: 'billing' }";
	if (protocol !== 'http' && protocol !== 'grpc') return "needs 'http' or 'grpc' as its `protocol`";
	if (protocol === 'grpc' && definition.grpc === undefined && lock === undefined)
		return 'needs the content of contracts.lock.json as its `lock`, because that has the field numbers for gRPC';
	const withFile = operations.values().find(({ files }) => files !== undefined);
	return withFile && `cannot serve ${withFile.address}, which has a file`;
}

function settingsOf({ command }: ExternalServiceOptions, needsEventsUrl: boolean) {
	const fields = z.object({
		url: Url.optional(),
		eventsUrl: Url.optional(),
		token: z
			.string()
			.regex(/^[!-~]{32,}$/, 'Expected at least 32 characters of ASCII, without spaces')
			.optional(),
		listen: z
			.string()
			.regex(/^.+:\d{1,5}$/, 'Expected HOST:PORT')
			.optional(),
	});
	const issueAt = (name: keyof SidecarSettings, error: string) => ({ path: [name], error });
	const beside = 'Required beside the URL of a running server';
	return fields
		.refine(
			({ url }) => (url ?? command) !== undefined,
			issueAt('url', 'Required, because the service has no `command`'),
		)
		.refine(({ url, token }) => url === undefined || token !== undefined, issueAt('token', beside))
		.refine(
			({ url, eventsUrl }) => url === undefined || !needsEventsUrl || eventsUrl !== undefined,
			issueAt('eventsUrl', beside),
		);
}
