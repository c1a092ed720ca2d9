import type { SeedOptions } from '../findings/seeds.ts';
import type { Report } from '../simulation/report.ts';

/** A request of the main thread to a worker thread. A worker handles one at a time. */
export type Request =
	/** Lists the simulations that a file exports. */
	| { readonly kind: 'list'; readonly file: string }
	/** Runs one seed, or only checks whether it can run on PostgreSQL. */
	| {
			readonly kind: 'run' | 'check engine';
			readonly file: string;
			readonly name: string;
			readonly options: SeedOptions;
	  };

/** The outcome of a request. */
export type Outcome =
	| { readonly kind: 'listed'; readonly names: readonly string[] }
	/** With a `reason`, the simulation cannot run on PostgreSQL. */
	| { readonly kind: 'checked'; readonly reason: string | undefined }
	| { readonly kind: 'ran'; readonly report: Report }
	/** The request can never succeed, with any seed. */
	| { readonly kind: 'rejected'; readonly message: string };

/** The reply of a worker thread, with the size of its heap including garbage. */
export type WorkerReply = Outcome & { readonly heapBytes: number };
