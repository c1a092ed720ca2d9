import assert from 'node:assert/strict';
import { generateKeyPairSync, randomUUID } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { freePorts } from '../load/ports.ts';
import { spawnIn } from '../load/spawn-with-us.ts';
import { execute } from './commands.ts';

/** Lets the server store routes. Other tests check them against their schema. */
const ROUTES = `
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: { name: httproutes.gateway.networking.k8s.io, annotations: { api-approved.kubernetes.io: unapproved } }
spec:
  group: gateway.networking.k8s.io
  scope: Namespaced
  names: { plural: httproutes, kind: HTTPRoute }
  versions:
    - { name: v1, served: true, storage: true, schema: { openAPIV3Schema: { type: object, x-kubernetes-preserve-unknown-fields: true } } }`;

/**
 * Starts etcd, the API server and the controllers of Kubernetes, and points `KUBECONFIG` of this process to them.
 *
 * @returns The URL of the API.
 */
export async function startControlPlane(
	opened: AsyncDisposableStack,
	directory: string,
): Promise<string> {
	const [client, peer, secure, plain] = await freePorts(4);
	const start = (line: string) =>
		spawnIn(opened, line.split(/\s+/), { cwd: directory, stdio: 'ignore' });
	const token = randomUUID();
	const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
	writeFileSync(join(directory, 'key'), privateKey.export({ type: 'sec1', format: 'pem' }));
	writeFileSync(join(directory, 'tokens'), `${token},admin,admin,system:masters\n`);
	writeFileSync(join(directory, 'routes.yaml'), ROUTES);
	Object.assign(process.env, {
		KUBECONFIG: join(directory, 'kubeconfig'),
		KUBECACHEDIR: directory,
	});
	await kubectl(
		`config set-cluster here --server https://127.0.0.1:${secure} --insecure-skip-tls-verify`,
	);
	await kubectl(`config set-credentials admin --token ${token}`);
	await kubectl('config set-context here --cluster here --user admin');
	await kubectl('config use-context here');
	const etcd = `http://127.0.0.1:${client}`;
	start(
		`etcd --listen-client-urls ${etcd} --advertise-client-urls ${etcd} --listen-peer-urls http://127.0.0.1:${peer}`,
	);
	start(`kube-apiserver --etcd-servers ${etcd} --bind-address 127.0.0.1 --secure-port ${secure} --cert-dir .
		--advertise-address 127.0.0.1 --endpoint-reconciler-type none --token-auth-file tokens
		--service-account-key-file key --service-account-signing-key-file key --service-account-issuer here`);
	start(`kubectl proxy --port ${plain}`);
	while ((await execute(['kubectl', 'get', '--raw', '/readyz'])).code !== 0) {
		assert.ok(performance.now() < 300_000, 'the API server does not start');
		await setTimeout(2_000);
	}
	start(`kube-controller-manager --kubeconfig kubeconfig --secure-port 0 --leader-elect=false
		--controllers deployment,replicaset,statefulset,job,serviceaccount`);
	await kubectl(`apply --filename ${directory}/routes.yaml`);
	return `http://127.0.0.1:${plain}`;
}

export async function kubectl(line: string): Promise<void> {
	const { code, stderr } = await execute(['kubectl', ...line.split(' ')]);
	assert.equal(code, 0, stderr);
}
