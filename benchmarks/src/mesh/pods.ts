import assert from 'node:assert/strict';
import { copyFile, readFile, writeFile } from 'node:fs/promises';
import { meshAgent, serveMesh } from '@flotilla/mesh';
import { openScratch } from '../load/scratch.ts';
import { execute } from '../scaling/commands.ts';
import { kubectl, startControlPlane } from '../scaling/control-plane.ts';

/** Joins a mesh with tokens of service accounts, which a real API server of Kubernetes makes and reviews. */
export async function joinPods(): Promise<void> {
	await using opened = new AsyncDisposableStack();
	const { directory } = (await openScratch(opened, false)).scratch;
	await startControlPlane(opened, directory);
	const tokenOf = async (line: string) =>
		(await execute(`kubectl create token ${line}`.split(' '))).stdout;
	for (const account of ['mesh', 'orders', 'orders -n kube-system'])
		await kubectl(`create serviceaccount ${account}`);
	await writeFile(`${directory}/token`, await tokenOf('mesh'));
	await copyFile(`${directory}/apiserver.crt`, `${directory}/ca.crt`);
	const [api = ''] = /https:\S+/.exec(await readFile(`${directory}/kubeconfig`, 'utf8')) ?? [];
	const { url } = opened.use(
		await serveMesh(
			{ domain: 'shop.internal', allow: [], external: ['orders'] },
			{
				dataDir: `${directory}/control`,
				contracts: [],
				listen: { host: '127.0.0.1', port: 0 },
				logLevel: 'error',
				kubernetes: { namespace: 'default', url: api, directory },
			},
		),
	);
	const joining = {
		url,
		token: `${directory}/pod-token`,
		authorities: `${directory}/control/authority/authorities.pem`,
		directory: `${directory}/pod`,
	};
	for (const [account, expected] of Object.entries({
		orders: 'FLOTILLA_UNAUTHENTICATED',
		'orders --audience shop.internal -n kube-system': 'FLOTILLA_UNAUTHENTICATED',
		'mesh --audience shop.internal': 'FLOTILLA_INPUT_INVALID',
		'orders --audience shop.internal': 'joined',
	})) {
		await writeFile(joining.token, await tokenOf(account));
		const outcome = await meshAgent('orders', joining).then(
			(agent) => opened.use(agent) && 'joined',
			({ message }) => message,
		);
		console.log(JSON.stringify({ account, outcome }));
		assert.ok(outcome.startsWith(expected));
	}
}
