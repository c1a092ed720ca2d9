import type { Context } from '../context/context.ts';
import { stringOf } from '../errors/error-text.ts';
import { FlotillaError } from '../errors/flotilla-error.ts';
import type { Dialect } from '../host/database.ts';
import type { Host } from '../host/host.ts';
import type { Activity, Telemetry } from '../telemetry/telemetry.ts';

interface DatabaseActivityParts {
	readonly contract: { readonly name: string };
	readonly database: { readonly dialect: Dialect };
	readonly host: Pick<Host, 'clock' | 'random'>;
	readonly telemetry: Telemetry;
}

/** The spans, durations and log lines of the transactions of a service, or of its reads. */
export class DatabaseActivity {
	readonly #parts: DatabaseActivityParts;
	readonly #activity: Activity;

	constructor(parts: DatabaseActivityParts, kind: 'transaction' | 'read') {
		const { contract, database, telemetry } = parts;
		this.#parts = parts;
		this.#activity = telemetry.activity({
			name: `${contract.name} ${kind}`,
			kind: 'internal',
			service: contract.name,
			metric: 'db.client.operation.duration',
			help: 'Duration of transactions, from their start to their durable end.',
			labels: {
				'db.system.name': database.dialect === 'sqlite' ? 'sqlite' : 'postgresql',
				'db.namespace': contract.name,
				'db.operation.name': kind,
			},
			message: kind,
			level: kind === 'read' ? 'debug' : 'info',
		});
	}

	/** @throws {FlotillaError} `FLOTILLA_TX_NESTED` */
	async run<T>(context: Context, work: () => Promise<T>): Promise<T> {
		if (context.inTransaction) {
			const { name } = this.#parts.contract;
			const message = `The service '${name}' opened a transaction inside a transaction.`;
			throw new FlotillaError('FLOTILLA_TX_NESTED', message);
		}
		const { clock, random } = this.#parts.host;
		const trace = context.trace.child(random);
		const startMs = clock.monotonicMs();
		try {
			const result = await work();
			this.#activity.ended(trace, startMs, 'ok');
			return result;
		} catch (error) {
			const { code = 'exception' } = (error ?? {}) as { code?: unknown };
			this.#activity.ended(trace, startMs, String(code), { error: stringOf(error) }, 'info');
			throw error;
		}
	}
}
