import { mkdirSync, writeFileSync } from 'node:fs';
import { startApiServer } from './api-server.ts';
import { IMAGES } from './images.ts';
import { HOST } from './sandbox.ts';
import { eventually, type Site, sh, startServer } from './shell.ts';

const PODS = '10.77.0.0/16';
const VOLUMES = 8;

const NETWORK = {
	cniVersion: '0.4.0',
	name: 'pods',
	plugins: [
		{
			type: 'bridge',
			bridge: 'cni0',
			isGateway: true,
			hairpinMode: true,
			ipam: { type: 'host-local', subnet: PODS, routes: [{ dst: '0.0.0.0/0' }] },
		},
	],
};

const DNS = `
. {
	kubernetes cluster.local {
		kubeconfig kubeconfig here
	}
}`;

const containerd = (directory: string): string => `
version = 2
root = "${directory}/containerd"
disabled_plugins = ["io.containerd.internal.v1.opt"]
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "localhost/pause:1"
restrict_oom_score_adj = true
disable_apparmor = true
disable_hugetlb_controller = true
cni = { bin_dir = "/usr/lib/cni", conf_dir = "${directory}/cni" }`;

const kubelet = (directory: string): string => `
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
authentication: { anonymous: { enabled: true }, webhook: { enabled: false } }
authorization: { mode: AlwaysAllow }
cgroupsPerQOS: false
enforceNodeAllocatable: []
failCgroupV1: false
failSwapOn: false
oomScoreAdj: 0
evictionHard: { memory.available: 1Mi }
imageGCHighThresholdPercent: 100
resolvConf: ""
clusterDNS: [${HOST}]
clusterDomain: cluster.local
podLogsDir: ${directory}/pods
volumePluginDir: ${directory}/plugins`;

/** Lets the server store objects that no controller here acts on. Tests check them against their schemas. */
const storedKind = (kind: string, group: string, version: string): string => `
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: { name: ${kind.toLowerCase()}s.${group}, annotations: { api-approved.kubernetes.io: unapproved } }
spec:
  group: ${group}
  scope: Namespaced
  names: { plural: ${kind.toLowerCase()}s, kind: ${kind} }
  versions:
    - { name: ${version}, served: true, storage: true, schema: { openAPIV3Schema: { type: object, x-kubernetes-preserve-unknown-fields: true } } }`;

const volume = (directory: string, name: string): string => `
apiVersion: v1
kind: PersistentVolume
metadata: { name: ${name} }
spec:
  capacity: { storage: 100Gi }
  accessModes: [ReadWriteOnce]
  local: { path: ${directory}/${name} }
  nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions: [{ key: kubernetes.io/hostname, operator: Exists }] }] } }`;

/** Starts a cluster of one node in the sandbox, with the images and a restricted namespace `shop`. */
export async function startCluster(site: Site): Promise<void> {
	writeFiles(site.directory);
	// By default all pods together would get the share of one connection of PostgreSQL.
	await sh('cd /sys/fs/cgroup/cpu; mkdir k8s.io; echo 8192 > k8s.io/cpu.shares');
	startServer(site, 'containerd --config containerd.toml');
	await startApiServer(site, HOST);
	await sh(`tar -cC ${IMAGES}/layout . | ctr --namespace k8s.io images import -`);
	const alone = '--secure-port 0 --leader-elect=false';
	for (const line of [
		`kube-controller-manager ${alone} --root-ca-file apiserver.crt --flex-volume-plugin-dir plugins`,
		`kube-scheduler ${alone}`,
		// With these zeros it leaves the settings of the kernel alone.
		`kube-proxy --cluster-cidr ${PODS} --oom-score-adj 0 --conntrack-max-per-core 0
			--conntrack-tcp-timeout-established 0 --conntrack-tcp-timeout-close-wait 0`,
		`kubelet --config kubelet.yaml --root-dir ${site.directory}/kubelet --node-ip ${HOST}`,
	]) {
		startServer(site, `${line} --kubeconfig kubeconfig`);
	}
	startServer(site, 'coredns');
	await sh(`
		kubectl apply --filename cluster.yaml
		kubectl create namespace shop
		kubectl label namespace shop pod-security.kubernetes.io/enforce=restricted
		kubectl config set-context here --namespace shop`);
	await eventually(() => sh('kubectl wait node/node --for condition=Ready'));
	await eventually(() => sh('kubectl get serviceaccount default'));
}

function writeFiles(directory: string): void {
	const volumes = Array.from({ length: VOLUMES }, (_, index) => `volume-${index}`);
	for (const name of ['cni', ...volumes]) mkdirSync(name);
	const objects = [
		storedKind('HTTPRoute', 'gateway.networking.k8s.io', 'v1'),
		storedKind('ScaledObject', 'keda.sh', 'v1alpha1'),
		...volumes.map((name) => volume(directory, name)),
	];
	writeFileSync('cluster.yaml', objects.join('\n---'));
	writeFileSync('cni/pods.conflist', JSON.stringify(NETWORK));
	writeFileSync('Corefile', DNS);
	writeFileSync('containerd.toml', containerd(directory));
	writeFileSync('kubelet.yaml', kubelet(directory));
}
