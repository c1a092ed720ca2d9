import type { CallContext } from '../../call/call-context.ts';
import { FlotillaError, isFlotillaError } from '../../errors/flotilla-error.ts';
import { BackgroundTask } from '../../host/background-task.ts';
import { homeShard } from '../../host/registry.ts';
import {
	type FeatureInstance,
	type FeatureParts,
	feature,
	type ServedCall,
} from '../../service/feature.ts';
import type { AnyImplementation, Service } from '../../service/service.ts';
import type { Sharding } from '../../service/sharding.ts';
import type { Feature } from '../../service/uses.ts';
import { checkServes } from '../../transport/discovery/check-serves.ts';
import { checkingPeer, type PeerHandler } from '../../transport/handlers.ts';
import type { Peer } from '../../transport/incoming-request.ts';
import { shardLimits } from './limits.ts';
import { problemsOfService, problemsOfSubscribers, rejectProblems } from './model/service-rules.ts';
import { Fence } from './runner/fence.ts';
import { type Question, ServedShard, shardsHandler } from './runner/served-shard.ts';
import { shardsMigrations } from './store/migrations.ts';

/** The feature of services that are `sharded`. */
export const shards: Feature = feature({
	name: 'shards',
	migrations: shardsMigrations,
	create: (parts) => new Shards(parts),
});

class Shards implements FeatureInstance {
	readonly handlers: Readonly<Record<string, PeerHandler>> = {
		[shardsHandler]: checkingPeer(async (body: Uint8Array, peer: Peer): Promise<string> => {
			const question: Question = JSON.parse(new TextDecoder().decode(body));
			checkServes(peer, question.service, 'ask its shards');
			return JSON.stringify(await this.#served.get(question.service)?.answer(question));
		}),
	};
	readonly #parts: FeatureParts;
	readonly #shard: number;
	/** By name of the service. */
	readonly #served = new Map<string, ServedShard>();
	readonly #fences = new Map<string, Fence>();
	readonly #joining: BackgroundTask[] = [];

	constructor(parts: FeatureParts) {
		this.#parts = parts;
		const { app, services, units, shard = { number: homeShard, isReserved: false } } = parts;
		this.#shard = shard.number;
		for (const service of services) {
			const { name } = service.contract;
			const unit = units.get(name);
			if (unit === undefined) {
				rejectProblems(name, ['It has no database. Add `migrations` to its options.']);
				continue;
			}
			const { database } = unit;
			rejectProblems(name, problemsOfService(service, app, database.dialect));
			const served = new ServedShard({ ...parts, service, database, shard });
			const fence = new Fence(served, database, {
				shard: shard.number,
				sharding: service.sharded as Sharding,
			});
			unit.fence = fence;
			this.#served.set(name, served);
			this.#fences.set(name, fence);
		}
	}

	implemented(service: Service, implementation: AnyImplementation): void {
		rejectProblems(service.contract.name, problemsOfSubscribers(service, implementation));
	}

	middleware(call: ServedCall, next: () => Promise<unknown>): unknown {
		return (this.#fences.get(call.operation.service) as Fence).call(call as CallContext, next);
	}

	async load(): Promise<void> {
		const { peers } = this.#parts;
		for (const [name, served] of this.#served) {
			await served.prepare();
			const isAlone = this.#shard === homeShard && (await served.shards()).length === 1;
			if (peers.willListen || isAlone) continue;
			const message = `This process serves shard ${this.#shard} of '${name}', so calls must be able to reach it and the other shards. Set 'transport.listen', or use \`flotilla up\`.`;
			throw new FlotillaError('FLOTILLA_CONFIGURATION', message);
		}
	}

	/** A shard that has joined before is ready without the home shard. */
	async ready(): Promise<void> {
		if (this.#shard === homeShard) return;
		await Promise.all([...this.#served].map(([name, served]) => this.#join(name, served)));
	}

	async drain(): Promise<void> {
		await Promise.all(this.#joining.map((task) => task.close()));
	}

	#join(service: string, served: ServedShard): Promise<void> {
		const { host, telemetry } = this.#parts;
		const joined = Promise.withResolvers<void>();
		let reported: string | undefined;
		const task = new BackgroundTask({
			clock: host.clock,
			run: () => served.join().then(joined.resolve),
			retryDelayMs: shardLimits.joinIntervalMs,
			onError: (error) => {
				const isFinal =
					isFlotillaError(error, 'FLOTILLA_DATA_MISMATCH') ||
					isFlotillaError(error, 'FLOTILLA_SERVICE_INVALID');
				if (isFinal) joined.reject(error);
				if (reported === String(error)) return;
				reported = String(error);
				const fields = { service, shard: this.#shard, error: reported };
				telemetry.log(isFinal ? 'error' : 'info', 'a shard has not joined the map yet', fields);
			},
			onInactive: () => {
				const message = `This process stopped before shard ${this.#shard} of '${service}' had joined.`;
				joined.reject(new FlotillaError('FLOTILLA_UNAVAILABLE', message));
			},
		});
		if (served.hasJoined) joined.resolve();
		this.#joining.push(task);
		task.start();
		return joined.promise;
	}
}
