import { Budget } from '@flotilla/http';
import type { GatewayLimits } from '../limits.ts';
import { RecentCost } from './recent-cost.ts';
import { UpstreamConnections } from './upstream-connections.ts';

/** The budgets that several handlers charge, or that have to outlast a changed configuration. */
export class GatewayBudgets {
	/** Bytes of responses that are being built, or that their clients have not read yet. */
	readonly responseBytes: Budget;
	/** Bytes of the parts of files that are on their way to a bucket. */
	readonly uploadBytes: Budget;
	readonly graphqlCost: RecentCost;
	readonly #upstreamsMax: number;
	readonly #upstreams = new Map<string, UpstreamConnections>();

	constructor(limits: GatewayLimits) {
		this.responseBytes = new Budget(limits.responsesBytes);
		this.uploadBytes = new Budget(limits.uploadsBytes);
		this.graphqlCost = new RecentCost(limits.graphqlCostPerSecond, limits.graphqlCost);
		this.#upstreamsMax = limits.upstreamConnections;
	}

	/** The connections of the proxy route with this path. A public route cannot take those of another one. */
	upstreamsOf(path: string): UpstreamConnections {
		const upstreams = this.#upstreams.get(path) ?? new UpstreamConnections(this.#upstreamsMax);
		this.#upstreams.set(path, upstreams);
		return upstreams;
	}
}
