import type { Slo } from '../queries.ts';

/** An SLO as series labels and alert rows store it. Its JSON identifies the series, so the names must not change. */
export type StoredSlo = {
	readonly service: string;
	readonly operation: string;
	readonly withinMs: number;
	readonly share: number;
};

export function toStoredSlo({ service, operation, latencyMs, target }: Slo): StoredSlo {
	return { service, operation, withinMs: latencyMs, share: target };
}

/** Reverses `toStoredSlo`, and keeps any other fields. */
export function fromStoredSlo<Stored extends StoredSlo>({ withinMs, share, ...rest }: Stored) {
	return { ...rest, latencyMs: withinMs, target: share };
}
