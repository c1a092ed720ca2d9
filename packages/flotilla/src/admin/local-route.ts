import type { Issue } from '../contract/schema.ts';
import { unknownFields } from '../contract/unknown-fields.ts';
import { wireForm } from '../contract/wire-form.ts';
import { errorText } from '../errors/error-text.ts';
import { FlotillaError, isFlotillaError } from '../errors/flotilla-error.ts';
import type { Database } from '../host/database.ts';
import { homeShard, onShard } from '../host/registry.ts';
import type { Telemetry } from '../telemetry/telemetry.ts';
import { isObject } from '../transport/fields.ts';
import type { TenantFence } from '../work/tenant-fence.ts';
import type { Catalog, ServedOperation } from './catalog.ts';
import { adminLimits } from './limits.ts';
import { type Listing, Pager } from './page.ts';
import type {
	Offer,
	Route,
	RunRequest,
	RunResult,
	Source,
	Survey,
	SurveyRequest,
} from './route.ts';

/** This process, as the operator API sees it. */
export interface LocalProcess {
	readonly app: string;
	readonly instance: string;
	/** The names of the services that run here. */
	readonly services: readonly string[];
	/** The names of the services that run here or in a process that the transport can reach. */
	readonly expected: readonly string[];
	/** By name of the service. */
	readonly databases: ReadonlyMap<string, Pick<Database, 'kind'>>;
	/** By name of the service. Only sharded ones have a fence. */
	readonly units?: ReadonlyMap<
		string,
		{ readonly fence?: Pick<TenantFence, 'shard' | 'shards'> | undefined }
	>;
	readonly telemetry: Telemetry;
}

/** Runs admin operations in this process. Every input and every item passes its schema here. */
export class LocalRoute implements Route {
	readonly #process: LocalProcess;
	readonly #catalog: Catalog;

	constructor(process: LocalProcess, catalog: Catalog) {
		this.#process = process;
		this.#catalog = catalog;
	}

	async survey(request: SurveyRequest): Promise<Survey> {
		const { app, instance, services, expected } = this.#process;
		const operation = this.#catalog.find(request.operation);
		if (operation !== undefined) await checkedInput(operation, request);
		const offer = operation && (await this.#offerOf(operation));
		return {
			processes: [
				{ app, instance, services, expected: request.forward ? expected : [], via: [], offer },
			],
			failures: [],
		};
	}

	async run(request: RunRequest): Promise<RunResult> {
		const { service, after, limit } = request;
		const { instance, telemetry } = this.#process;
		const operation = this.#catalog.find(request.operation);
		if (!operation || !this.#sourcesOf(operation).some((source) => source.service === service)) {
			const message = `The instance ${instance} does not have ${request.operation} for this service.`;
			throw new FlotillaError('FLOTILLA_ADMIN_OPERATION_UNKNOWN', message);
		}
		const input = await checkedInput(operation, request);
		// Inputs may be personal data, so they are not logged.
		const fields = { operation: request.operation, ...(service !== undefined && { service }) };
		try {
			const handler = operation.administration.handler(operation.name, service);
			const returned = await handler(input, new Pager(after, limit));
			const result = await resultOf(operation, returned, request);
			if (operation.kind === 'command' && result.entries.length > 0) {
				telemetry.log('info', 'an operator ran a command', fields);
			}
			return result;
		} catch (cause) {
			if (isFlotillaError(cause)) throw cause;
			const error = errorText(cause);
			telemetry.log('error', 'an admin operation failed', { ...fields, error });
			throw new FlotillaError('FLOTILLA_HANDLER_FAILED', `${request.operation} failed: ${error}`, {
				cause,
			});
		}
	}

	async #offerOf(operation: ServedOperation): Promise<Offer> {
		const { kind, scope, requiresService } = operation.described;
		const sources = await Promise.all(this.#sourcesOf(operation).map((one) => this.#withMap(one)));
		return { kind, scope, requiresService, timeoutMs: operation.timeoutMs, sources };
	}

	async #withMap(source: Source): Promise<Source> {
		if (source.shard !== homeShard) return source;
		const fence = this.#process.units?.get(source.service as string)?.fence;
		return { ...source, shards: await fence?.shards().catch(() => undefined) };
	}

	#sourcesOf({ administration, described: { scope } }: ServedOperation): readonly Source[] {
		const { app, instance, databases, units } = this.#process;
		if (scope === 'app') return [{ id: app, isShared: true }];
		if (scope === 'process') return [{ id: `${app}@${instance}`, isShared: false }];
		return administration.services().map((service) => {
			// Two processes with embedded databases have different data, even for the same service.
			const isShared = databases.get(service)?.kind !== 'embedded';
			const id = `${app}/${service}${isShared ? '' : `@${instance}`}`;
			const shard = units?.get(service)?.fence?.shard;
			if (shard === undefined) return { id, service, isShared };
			// Shard 1 keeps the id from before it was a shard, and so its cursors.
			return { id: shard === homeShard ? id : onShard(id, shard), service, isShared, shard };
		});
	}
}

/** Rejects unknown fields too: a misspelled filter must not widen a command. */
async function checkedInput(
	{ input: schema }: ServedOperation,
	{ operation, input }: Pick<RunRequest, 'operation' | 'input'>,
): Promise<unknown> {
	const checked = await schema.check(input);
	const issues =
		checked.issues ??
		unknownFields(schema.json, input).map((path) => ({ path, message: 'Unknown field' }));
	if (issues.length === 0 && checked.issues === undefined) return checked.value;
	const message = `The input of ${operation} is invalid: ${listed(issues)}. Nothing was changed.`;
	throw new FlotillaError('FLOTILLA_INPUT_INVALID', message);
}

async function resultOf(
	operation: ServedOperation,
	returned: unknown,
	{ limit, after }: RunRequest,
): Promise<RunResult> {
	// A single item has the empty key, and is only on the first page.
	const all = entriesOf(operation, returned).filter(
		({ key }) => key.length > 0 || after === undefined,
	);
	const entries: RunResult['entries'][number][] = [];
	let length = 0;
	for (const { key, item } of all) {
		const isFull = entries.length >= limit || length >= adminLimits.pageLength;
		if (isFull && operation.kind === 'query') break;
		const checked = await checkedItem(operation, item);
		entries.push({ key, item: checked });
		length += JSON.stringify(checked).length;
	}
	return { entries, hasMore: entries.length < all.length };
}

function entriesOf(operation: ServedOperation, returned: unknown): Listing<unknown>['entries'] {
	if (returned === undefined) return [];
	if (isObject(returned) && returned['~flotilla'] === 'listing') {
		return returned.entries as Listing<unknown>['entries'];
	}
	if (!Array.isArray(returned)) return [{ key: [], item: returned }];
	if (operation.kind === 'command') return returned.map((item) => ({ key: [], item }));
	throw invalidOutput(operation, 'a query must return a list through its `page`');
}

/** Returns an item in its wire form, without the fields that the schema does not declare. */
async function checkedItem(operation: ServedOperation, item: unknown): Promise<object> {
	const checked = await operation.output.check(item);
	if (checked.issues !== undefined) throw invalidOutput(operation, listed(checked.issues));
	const wire = wireForm(operation.output, item, checked.value);
	if (isObject(wire)) return wire;
	throw invalidOutput(operation, 'an item must be an object');
}

function invalidOutput({ described, kind }: ServedOperation, reason: string): FlotillaError {
	const message = `The result of ${described.contract}/${described.name} is invalid: ${reason}.`;
	const effect = kind === 'query' ? 'none' : 'done';
	return new FlotillaError('FLOTILLA_OUTPUT_INVALID', message, { effect });
}

function listed(issues: readonly Issue[]): string {
	return issues
		.slice(0, 10)
		.map(({ path, message }) => (path === '' ? message : `${path}: ${message}`))
		.join('; ');
}
