// A machine inside this one: namespaces for the network, mounts, processes and control groups. The kernel ends all its
// processes with the first one, and no setting of the host changes.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { eventually, sh } from './shell.ts';

/** The address at which containers reach the servers of the sandbox. */
export const HOST = '10.77.0.1';

const CONTROLLERS = 'cpu cpuacct cpuset memory devices freezer blkio pids name=systemd'.split(' ');
const mountOf = (controller: string): string => `/sys/fs/cgroup/${controller.replace('name=', '')}`;

/** The kubelet would set these for the whole kernel, so it gets files with the values that it wants. */
const KERNEL_SETTINGS = {
	'vm/overcommit_memory': 1,
	'vm/panic_on_oom': 0,
	'kernel/panic': 10,
	'kernel/panic_on_oops': 1,
	'kernel/keys/root_maxkeys': 1_000_000,
	'kernel/keys/root_maxbytes': 25_000_000,
};

export function checkMachine(): void {
	assert.ok(
		process.getuid?.() === 0 && CONTROLLERS.every(ownGroup),
		'This experiment needs root, and Linux with version 1 of control groups, each mounted separately.',
	);
}

/** Runs a command in a new sandbox. @returns Whether it succeeded. */
export async function inSandbox(command: readonly string[], directory: string): Promise<boolean> {
	await using opened = new AsyncDisposableStack();
	const groups = CONTROLLERS.map((controller) => makeGroup(opened, controller));
	const enter = `${groups.map((group) => `echo $$ > ${group}/cgroup.procs`).join('\n')}
		exec setpriv --pdeathsig KILL unshare --net --mount --uts --ipc --pid --cgroup --kill-child --mount-proc "$@"`;
	const child = spawn('sh', ['-ec', enter, 'sh', 'sh', '-ec', setupScript(), 'sh', ...command], {
		cwd: directory,
		stdio: 'inherit',
	});
	const [code] = await once(child, 'exit');
	return code === 0;
}

function ownGroup(controller: string): string | undefined {
	const groups = readFileSync('/proc/self/cgroup', 'utf8');
	return new RegExp(`^\\d+:${controller}:(.*)`, 'm').exec(groups)?.[1];
}

/** Makes a control group below that of this process, so its limits still apply. */
function makeGroup(opened: AsyncDisposableStack, controller: string): string {
	const parent = mountOf(controller) + ownGroup(controller);
	const group = join(parent, `flotilla-${process.pid}`);
	mkdirSync(group);
	opened.defer(async () => void (await eventually(() => sh(`find ${group} -type d -delete`))));
	for (const name of controller === 'cpuset' ? ['cpuset.cpus', 'cpuset.mems'] : [])
		writeFileSync(join(group, name), readFileSync(join(parent, name)));
	// By default all its processes together would get the share of one thread on a busy machine.
	if (controller === 'cpu') writeFileSync(join(group, 'cpu.shares'), `${6 * 1_024}`);
	return group;
}

function setupScript(): string {
	const groups = CONTROLLERS.map(
		(one) =>
			`mount --mkdir -t cgroup -o ${one.replace('name=', 'none,name=')} none ${mountOf(one)}`,
	);
	const settings = Object.entries(KERNEL_SETTINGS)
		.filter(([name]) => existsSync(`/proc/sys/${name}`))
		.map(
			([name, value], at) =>
				`echo ${value} > /run/${at}; mount --bind /run/${at} /proc/sys/${name}`,
		);
	return `
		hostname node
		mount --make-rshared /
		for place in /run /var/lib /var/log /dev/shm /sys/fs/cgroup; do mount -t tmpfs none $place; done
		mkdir etc work; mount -t overlay -o lowerdir=/etc,upperdir=etc,workdir=work none /etc
		${[...groups, ...settings].join('\n')}
		ip link set lo up
		# Without a fixed address, a bridge changes it when containers come and go.
		ip link add cni0 address 02:00:00:00:00:01 type bridge
		ip address add ${HOST}/16 dev cni0
		ip link set cni0 up
		ip route add default dev cni0
		echo 1 > /proc/sys/net/ipv4/ip_forward
		exec catatonit -- "$@"`;
}
