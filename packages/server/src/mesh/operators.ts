import type { MeshStatus } from '@flotilla/mesh';
import { MeshAdmin, MeshControlAdmin } from '@flotilla/mesh/admin';
import { type AdminPage, adminClient } from 'flotilla/admin';
import { connectTo, type TargetArguments } from '../admin/operations-port.ts';
import { found } from '../admin/print-page.ts';
import { printRows } from '../terminal/print-rows.ts';
import { duration } from '../terminal/quantity.ts';
import { table } from '../terminal/table.ts';

const NO_CONTROL_PLANE = 'This process is not the control plane of a mesh.';

/** The data directory of the control plane has a default, which must not hide an address. */
function connect({ address, data }: TargetArguments) {
	const isRemote = address !== undefined || Boolean(process.env.FLOTILLA_ADMIN_ADDRESS);
	if (data !== undefined) return connectTo({ data });
	return connectTo(isRemote ? { ...(address && { address }) } : { data: '.flotilla/mesh' });
}

const controlOf = (options: TargetArguments) => adminClient(MeshControlAdmin, connect(options));

export async function token(services: string, options: TargetArguments): Promise<void> {
	const page = await controlOf(options).token({ services: services.split(',') });
	const rows = found(page, NO_CONTROL_PLANE);
	printRows(rows, options.json, () => rows.map((row) => row.token).join('\n'));
}

export async function status(options: TargetArguments): Promise<void> {
	print(
		await adminClient(MeshAdmin, connect(options)).status({}),
		options,
		'This app is not in a mesh.',
	);
}

export async function rotate(options: TargetArguments): Promise<void> {
	print(await controlOf(options).rotate({}), options, NO_CONTROL_PLANE);
}

export async function remove(process: string, options: TargetArguments): Promise<void> {
	print(await controlOf(options).remove({ process }), options, NO_CONTROL_PLANE);
}

function print(page: AdminPage<MeshStatus>, { json }: TargetArguments, missing: string): void {
	const [mesh] = found(page, missing);
	printRows([mesh], json, () => textOf(mesh));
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
			['PROCESS', 'SERVICES', 'REVISION', 'AUTHORITY', 'EXPIRES', 'SILENT', 'ORIGIN', 'XDS ERROR'],
			...processes.map((one) => [
				one.name,
				one.services.join(),
				`${one.revision}`,
				one.authority,
				left(one.expiresAtMs),
				duration(one.silentMs),
				one.origin ?? '',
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
