// A journal of CRDTs is a head, which names its writer, and then lines that merge in any order, each with its checksum.
import { open } from 'node:fs/promises';
import { join } from 'node:path';
import type { App } from 'flotilla';
import type { StoredData } from 'flotilla/internal/run';
import { linesOf } from '../lines.ts';
import type { SnapshotRecord } from './snapshot/format.ts';

export function servicesWithCrdts({ services, features }: App): readonly string[] {
	return services
		.filter(({ uses }) => [...features, ...uses].some(({ name }) => name === 'crdts'))
		.map(({ contract }) => contract.name);
}

export function journalPath(directory: string, service: string): string {
	return join(directory, `${service}.shared`);
}

/** The lines of all journals without their heads. A restored instance must write under a new name, or it would reuse its dots. */
export async function* crdtRecords(journals: readonly StoredData[]): AsyncIterable<SnapshotRecord> {
	for (const { directory, service } of journals) {
		await using file = await open(journalPath(directory.path, service));
		for await (const crdt of linesOf(file.createReadStream())) {
			if (!/^\w+ ?\{"format":/.test(crdt)) yield { service, crdt };
		}
	}
}
