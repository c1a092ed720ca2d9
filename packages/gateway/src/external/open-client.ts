import { type Contract, FlotillaError } from 'flotilla';
import { tokenHeader } from 'flotilla/client';
import {
	allowedTypes,
	definitionOf,
	type ExternalClient,
	type ExternalRequest,
	isAppHeader,
	knownFields,
	type Operation,
	rejectProblems,
} from 'flotilla/internal';
import type { Endpoint } from './endpoint.ts';
import type { ExternalApiOptions, ExternalSettings } from './options.ts';

/** @throws {FlotillaError} `FLOTILLA_CONFIGURATION`, `FLOTILLA_CONTRACT_INVALID` */
export async function openClient(
	contract: Contract,
	options: ExternalApiOptions & Pick<Endpoint, 'lock'>,
	{ url, token }: ExternalSettings,
): Promise<ExternalClient> {
	const isRouted = contract.operations.values().every(({ http }) => http !== undefined);
	const {
		protocol = isRouted && !contract.definition.grpc ? 'http' : 'grpc',
		responseBytes = 16_777_216,
		headers,
	} = options;
	rejectProblems([...problemsOf(contract, protocol, responseBytes)]);
	const [source = { scheme: 'Bearer' }] = contract.definition.http?.credentials ?? [];
	const credentials = token === undefined ? [] : [tokenHeader(source, token)];
	const endpoint: Endpoint = {
		contract,
		url: withoutPrefix(url.replace(/\/+$/, ''), contract),
		responseBytes,
		lock: options.lock,
		headersOf: (request) => headersOf(request, credentials, headers),
	};
	if (protocol === 'http') return new (await import('./http-client.ts')).HttpClient(endpoint);
	return new (await import('./grpc-client.ts')).GrpcClient(endpoint);
}

/** The URL that an API publishes usually ends with the prefix, which the paths of the contract have too. */
function withoutPrefix(url: string, { definition }: Contract): string {
	const { prefix } = definition.http ?? {};
	return prefix && new URL(url).pathname.endsWith(prefix) ? url.slice(0, -prefix.length) : url;
}

async function headersOf(
	request: ExternalRequest,
	credentials: [string, string][],
	given: ExternalApiOptions['headers'],
): Promise<Headers> {
	try {
		const further = typeof given === 'function' ? await given() : given;
		const headers = new Headers(credentials);
		for (const [name, value] of Object.entries({ ...further, ...request.headers }))
			headers.set(name, value);
		return headers;
	} catch (cause) {
		const message = `${request.operation.address} was not sent: the option 'headers' has failed, or has an invalid header.`;
		throw new FlotillaError('FLOTILLA_EXTERNAL_FAILED', message, { effect: 'none', cause });
	}
}

function* problemsOf(
	contract: Contract,
	protocol: string,
	responseBytes: number,
): Iterable<string> {
	const subject = `of the external API '${contract.name}'`;
	if (protocol !== 'http' && protocol !== 'grpc')
		yield `'protocol' ${subject} must be 'http' or 'grpc'.`;
	if (!(responseBytes >= 1)) yield `'responseBytes' ${subject} must be a number from 1.`;
	for (const operation of contract.operations.values()) {
		if (operation.files !== undefined)
			yield `${operation.address} has a file, which only a service with a bucket can take or return.`;
		if (protocol === 'http' && operation.http === undefined)
			yield `${operation.address} has no route, so it cannot be called over HTTP.`;
		if (!hasValidKey(contract, operation)) {
			yield `\`deduplicatedBy\` of ${operation.address} must name either a \`header\`, or a string \`field\` of its input.`;
		}
	}
}

/** A key that is not sent would still allow retries. */
function hasValidKey(contract: Contract, operation: Operation): boolean {
	const { deduplicatedBy } = definitionOf(contract, operation);
	if (deduplicatedBy === undefined) return true;
	const { header, field } = deduplicatedBy;
	if (field === undefined) return isAppHeader(header);
	const json = operation.input?.json ?? {};
	return (
		header === undefined &&
		allowedTypes(knownFields(json).get(field)?.schemas ?? [], json)?.has('string') === true
	);
}
