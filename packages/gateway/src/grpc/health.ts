import { create, toBinary } from '@bufbuild/protobuf';
import {
	FileDescriptorProtoSchema,
	FieldDescriptorProto_Label as Label,
	FieldDescriptorProto_Type as Type,
} from '@bufbuild/protobuf/wkt';
import { Budget } from '@flotilla/http';
import { decodeMessage, encodeMessage, messageType } from '@flotilla/http/protobuf';
import { type Contract, FlotillaError } from 'flotilla';
import { BackgroundTask } from 'flotilla/feature';
import type { Fleet, Health } from 'flotilla/run';
import { fixedLimits, type GatewayLimits } from '../limits.ts';
import type { GatewayRequest } from '../pipeline/operation-pipeline.ts';
import type { DescribedFile } from './descriptors.ts';

export const healthService = 'grpc.health.v1.Health';

const request = messageType('grpc.health.v1.HealthCheckRequest', { 1: ['service', 'string'] });
const response = messageType('grpc.health.v1.HealthCheckResponse', { 1: ['status', 'int32'] });
const statuses = { UNKNOWN: 0, SERVING: 1, NOT_SERVING: 2, SERVICE_UNKNOWN: 3 } as const;
const closing: Health = { ready: false, parts: [] };

/**
 * Reports to load balancers whether the gateway serves a service or, if they name none, whether it is ready.
 *
 * @see https://github.com/grpc/grpc/blob/master/doc/health-checking.md
 */
export class GrpcHealth {
	readonly #fleet: Fleet;
	readonly #services: ReadonlyMap<string, Contract>;
	readonly #watchers = new Set<(health: Health) => void>();
	readonly #budget: Budget;
	/** One check serves all watchers. */
	readonly #poll: BackgroundTask;
	#isClosing = false;

	/** @param services By their full names: `orders.v1.Orders`. */
	constructor(fleet: Fleet, services: ReadonlyMap<string, Contract>, limits: GatewayLimits) {
		this.#fleet = fleet;
		this.#services = services;
		this.#poll = new BackgroundTask({ clock: fleet.host.clock, run: () => this.#notifyWatchers() });
		this.#poll.start(Infinity);
		// Clients watch once on each connection. Under the limit of streams, a busy gateway would look dead.
		this.#budget = new Budget(limits.connections, { shareMax: limits.connectionsPerAddress });
	}

	/** @throws {FlotillaError} `FLOTILLA_ROUTE_UNKNOWN`: there is no such service. */
	async check(message: Uint8Array): Promise<Uint8Array> {
		const status = this.#statusOf(serviceOf(message), await this.#health());
		if (status !== statuses.SERVICE_UNKNOWN) return encodeMessage(response, { status });
		throw new FlotillaError('FLOTILLA_ROUTE_UNKNOWN', 'The gateway has no service of this name.');
	}

	/**
	 * Sends the status, then each change of it, until the client leaves.
	 *
	 * @throws {FlotillaError} `FLOTILLA_UNAVAILABLE`: the gateway closes. `FLOTILLA_OVERLOADED`: too many clients watch.
	 */
	async watch(
		message: Uint8Array,
		{ address, gone }: GatewayRequest,
		send: (message: Uint8Array) => void,
	): Promise<void> {
		const service = serviceOf(message);
		const first = await this.#health();
		if (gone.reason !== undefined) return;
		const claim = this.#budget.take({ address }, 1);
		if (claim === undefined) {
			throw new FlotillaError('FLOTILLA_OVERLOADED', 'Too many clients watch the health.');
		}
		const ended = Promise.withResolvers<unknown>();
		let reported: number | undefined;
		const report = (health: Health): void => {
			const status = this.#statusOf(service, health);
			if (status !== reported) send(encodeMessage(response, { status }));
			reported = status;
			if (this.#isClosing)
				ended.reject(new FlotillaError('FLOTILLA_UNAVAILABLE', 'The gateway is closing.'));
		};
		gone.subscribe(ended.resolve);
		this.#watchers.add(report);
		report(first);
		this.#poll.wakeIn(fixedLimits.healthWatchMs);
		await ended.promise.finally(() => {
			this.#watchers.delete(report);
			claim.release();
		});
	}

	/** Reports NOT_SERVING from now on, and ends each watch with it. */
	beginClosing(): void {
		this.#isClosing = true;
		this.#poll.stop();
		for (const report of this.#watchers) report(closing);
	}

	async #notifyWatchers(): Promise<void> {
		const health = await this.#health({ cached: false });
		for (const notify of this.#watchers) notify(health);
		if (this.#watchers.size > 0) this.#poll.wakeIn(fixedLimits.healthWatchMs);
	}

	async #health({ cached = true } = {}): Promise<Health> {
		return this.#isClosing ? closing : this.#fleet.health({ cached });
	}

	#statusOf(service: string, { ready, parts }: Health): number {
		const contract = this.#services.get(service);
		if (contract === undefined && service !== '') return statuses.SERVICE_UNKNOWN;
		const part = contract && `service ${contract.name}@${contract.version}`;
		const isReached = parts.every(({ name, ok }) => ok || name !== part);
		return ready && isReached && !this.#isClosing ? statuses.SERVING : statuses.NOT_SERVING;
	}
}

function serviceOf(message: Uint8Array): string {
	const size = { entries: { max: 1, setBy: 'a health check has no more' }, depth: 1 };
	return (decodeMessage(request, message, size) as { readonly service?: string }).service ?? '';
}

/** Describes the service for clients that ask by reflection. */
export function describeHealth(): DescribedFile {
	const name = 'grpc/health/v1/health.proto';
	const field = { number: 1, label: Label.OPTIONAL };
	const method = { inputType: `.${request.name}`, outputType: `.${response.name}` };
	const value = Object.entries(statuses).map(([name, number]) => ({ name, number }));
	const descriptor = create(FileDescriptorProtoSchema, {
		name,
		package: 'grpc.health.v1',
		syntax: 'proto3',
		messageType: [
			{
				name: 'HealthCheckRequest',
				field: [{ ...field, name: 'service', jsonName: 'service', type: Type.STRING }],
			},
			{
				name: 'HealthCheckResponse',
				field: [
					{
						...field,
						name: 'status',
						jsonName: 'status',
						type: Type.ENUM,
						typeName: `.${response.name}.ServingStatus`,
					},
				],
				enumType: [{ name: 'ServingStatus', value }],
			},
		],
		service: [
			{
				name: 'Health',
				method: [
					{ ...method, name: 'Check' },
					{ ...method, name: 'Watch', serverStreaming: true },
				],
			},
		],
	});
	const symbols = [healthService, request.name, response.name];
	return { name, symbols, bytes: toBinary(FileDescriptorProtoSchema, descriptor) };
}
