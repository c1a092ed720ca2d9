import { meshLimits } from '@flotilla/mesh';
import { repositoryOf } from '../../image/reference.ts';
import { CONSOLE, hasConsole } from '../operations.ts';
import { hostOf, type Release, secretsOf } from '../release.ts';
import { type Cluster, workloadKind } from './cluster.ts';
import { CONTROL_PLANE } from './mesh-join.ts';

/** Returns a script that migrates, then replaces the pods, and takes all processes back if one does not become ready. */
export function rolloutScript(release: Release, { namespace }: Cluster): string {
	const { app, image, groups, storage, mesh } = release;
	const workloads = groups.map(
		(group) => `${workloadKind({ release, group }).toLowerCase()}/${hostOf(release, group)}`,
	);
	if (hasConsole(release)) workloads.push(`statefulset/${hostOf(release, CONSOLE)}`);
	const controlPlane = `statefulset/${hostOf(release, CONTROL_PLANE)}`;
	if (mesh) workloads.unshift(controlPlane);
	// Pods need the control plane of their version to join, so it comes first, also in a rollback.
	const inMesh = (text: string): string => (mesh ? text : '');
	return `# Usage: [TIMEOUT=10m] sh rollout.sh [IMAGE]
# Needs the secret '${app}' with ${secretsOf(release).join(', ')}.
set -eu
directory=$(dirname "$0")
image=\${1:-${image}}
case $image in *[!A-Za-z0-9_.:/@-]* | *:latest) echo "$image is not one version of an image. Nothing was changed." >&2; exit 2 ;; esac
workloads='${workloads.join(' ')}'

k() { kubectl --namespace ${namespace} "$@"; }
# Prints files with the image of this rollout.
filled() { for file; do echo ---; sed "s|: ${repositoryOf(image)}[:@].*|: $image|" "$file"; echo; done; }
apply() { filled "$@" | k apply --filename -; }
template() { k get "$1" --ignore-not-found --output 'jsonpath={.spec.template}' | cksum; }
ready() { for one; do k rollout status "$one" --timeout "\${TIMEOUT:-10m}" || return 1; done; }
${inMesh(meshReady(controlPlane))}
k get secret ${app} --output name
filled ${inMesh('"$directory/mesh.yaml" ')}"$directory"/processes/*.yaml | k apply --dry-run=server --filename - > /dev/null
${storage === 'postgres' ? migration(`job/${hostOf(release, { name: 'migrate' })}`) : ''}
before=$(for one in $workloads; do echo "$one $(template "$one")"; done)
if ${inMesh('apply "$directory/mesh.yaml" && mesh_ready && ')}apply "$directory"/processes/*.yaml && ready $workloads; then exit 0; fi

echo "$image did not become ready. Rolling back." >&2
for one in $workloads; do
  # Undoing an unchanged workload would bring an even older version back.
  echo "$before" | grep -qxF "$one $(template "$one")" || k rollout undo "$one" || true
${inMesh(`  [ "$one" != ${controlPlane} ] || mesh_ready || true\n`)}done
ready $workloads
exit 1
`;
}

function meshReady(controlPlane: string): string {
	return `# Processes reconnect with their next report. Until then they would not learn of new pods.
mesh_ready() { ready ${controlPlane} && sleep ${meshLimits.reportMs / 1_000}; }
`;
}

function migration(job: string): string {
	return `
k delete ${job} --ignore-not-found
filled "$directory/migrate.yaml" | k create --filename -
while :; do
  state=$(k get ${job} --output 'jsonpath={.status.conditions[?(@.status=="True")].type}')
  case $state in *Complete* | *Failed*) break ;; esac
  sleep 2
done
k logs ${job} || true
case $state in *Failed*) echo 'The migration failed. No pod was replaced.' >&2; exit 1 ;; esac
`;
}
