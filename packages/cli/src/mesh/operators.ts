import type { MeshStatus } from '@flotilla/mesh';
import { type AskedProcesses, askProcesses } from '../project/operations-port.ts';
import { printRows } from '../terminal/print-rows.ts';
import { duration } from '../terminal/quantity.ts';
import { table } from '../terminal/table.ts';

export async function token(services: string, asked: AskedProcesses): Promise<void> {
	const rows = await askProcesses<{ token: string }>(asked, 'POST /mesh/tokens', { services });
	printRows(rows, asked.json, () => rows.map((row) => row.token).join('\n'));
}

/** Sends a request whose answer is the state of the mesh, and prints that. */
export async function show(
	route: string,
	asked: AskedProcesses,
	query?: Readonly<Record<string, string>>,
): Promise<void> {
	const rows = (await askProcesses<MeshStatus>(asked, route, query)).slice(0, 1);
	printRows(rows, asked.json, () => rows.map(textOf).join(''));
}

function textOf({
	domain,
	revision,
	enforce,
	policyError,
	authorities,
	processes,
	calls,
}: MeshStatus): string {
	const left = (atMs: number): string =>
		atMs > Date.now() ? `in ${duration(atMs - Date.now())}` : 'expired';
	const signers = authorities.map(({ id, signs }) => `${id} ${signs ? 'signs' : 'is trusted'}`);
	return [
		`${domain}, revision ${revision}, ${enforce ? 'enforced' : 'not enforced'}; authority ${signers.join(', ')}`,
		...(policyError === null ? [] : [policyError]),
		table([
			['PROCESS', 'SERVICES', 'REVISION', 'AUTHORITY', 'EXPIRES', 'SILENT', 'XDS ERROR'],
			...processes.map((one) => [
				one.name,
				one.services.join(),
				`${one.revision}`,
				one.authority,
				left(one.expiresAtMs),
				duration(one.silentMs),
				one.nack ?? '',
			]),
		]),
		table([
			['FROM', 'TO', 'ALLOWED', 'DENIED', 'WOULD DENY'],
			...calls.map(({ from, to, allowed, denied, wouldDeny }) =>
				[from, to, allowed, denied, wouldDeny].map(String),
			),
		]),
	].join('\n\n');
}
