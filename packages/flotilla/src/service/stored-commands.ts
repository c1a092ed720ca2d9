// Jobs, sagas and compensations store a command in one major version, and may run it in another.

import type { VersionRange } from '../call/operation-versions.ts';
import { addressIn, lastingAddress } from '../context/identity.ts';
import type { Operation } from '../contract/compile-operations.ts';
import type { Contract } from '../contract/contract.ts';
import { schemaVersionOf } from '../contract/upcast.ts';
import type { SqlRow } from '../host/database.ts';
import type { App } from './app.ts';
import { type OlderOperation, type ServedVersions, servedVersionsOf } from './served-versions.ts';

/** The address of the command in a row, in the version of its input. */
export function commandOfRow({ operation, version }: SqlRow): string {
	return addressIn(Number(version), String(operation));
}

/** The versions of a stored input: those of its contract, and that of its schema. */
export interface StoredVersions extends VersionRange {
	readonly schemaVersion: number;
}

/** The operation whose schema reads a stored input; or the reason why there is none, as the rest of a sentence. */
export type InputReader =
	{ readonly operation: Operation } | { readonly problem: string; readonly isNewer: boolean };

/**
 * Chooses the version that reads a stored input. An input never crosses a major version without a declaration of what it means
 * there: `olderVersion`, or an upcaster.
 *
 * @param older The operation in the stored version, if that is served.
 */
export function readerOf(
	current: Operation,
	{ version, since, schemaVersion }: StoredVersions,
	older: (Pick<OlderOperation, 'operation'> & Partial<OlderOperation>) | undefined,
): InputReader {
	if (since <= current.version && current.version <= version) return { operation: current };
	if (version > current.version) {
		const problem = `its input is of ${addressIn(version, current.address)}, but this code has only version ${current.version}. Deploy that version again`;
		return { problem, isNewer: true };
	}
	const hasUpcaster = schemaVersionOf(current) > Math.max(schemaVersion, olderSchema(older));
	if (older !== undefined && (older.conversion?.input !== undefined || !hasUpcaster))
		return { operation: older.operation };
	if (hasUpcaster || current.input === undefined) return { operation: current };
	const problem = `its input is of ${addressIn(version, current.address)}, which nothing converts to version ${current.version}. Keep that version in the app with \`olderVersion\` (or in \`external\`), or add an upcaster to \`from\``;
	return { problem, isNewer: false };
}

function olderSchema(older: Pick<OlderOperation, 'operation'> | undefined): number {
	return older === undefined ? 0 : schemaVersionOf(older.operation);
}

/** The commands that one service can store for later, in all the versions that its app knows. */
export class StoredCommands {
	/** By lasting address. A service may need two versions of one contract; the newest comes first. */
	readonly #known: ReadonlyMap<string, readonly Operation[]>;
	/** By the address of the current operation. */
	readonly #served = new Map<string, ServedVersions>();
	readonly #external: readonly Contract[];

	constructor({ services, external }: App, contracts: readonly Contract[]) {
		const operations = contracts
			.toSorted((one, other) => other.version - one.version)
			.flatMap((contract) => [...contract.operations.values()]);
		this.#known = Map.groupBy(operations, ({ address }) => lastingAddress(address));
		this.#external = external;
		for (const service of services) {
			if (service.olderVersions === undefined) continue;
			for (const one of servedVersionsOf(service).values())
				this.#served.set(one.current.address, one);
		}
	}

	/** The newest version of a command that the service knows. @param address In any version. */
	newest(address: string): Operation | undefined {
		return this.#known.get(lastingAddress(address))?.[0];
	}

	/** The versions that can read an input that is stored now. */
	rangeOf({ address, version }: Operation): VersionRange {
		return { version, since: this.#served.get(address)?.inputSince ?? version };
	}

	/** The operation to call with a stored input; `undefined` if the service has the command in no version. */
	find(address: string, stored: StoredVersions): InputReader | undefined {
		const known = this.#known.get(lastingAddress(address)) ?? [];
		const current = known.find(({ version }) => version === stored.version) ?? known[0];
		if (current === undefined) return undefined;
		const operation = this.#external
			.find(({ name, version }) => name === current.service && version === stored.version)
			?.operations.get(current.name);
		const older = this.#served.get(current.address)?.older.get(stored.version);
		return readerOf(current, stored, older ?? (operation && { operation }));
	}
}
