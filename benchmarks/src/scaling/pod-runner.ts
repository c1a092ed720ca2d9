import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { spawnWithUs } from '../load/spawn-with-us.ts';
import { FLOTILLA } from './commands.ts';

interface Container {
	readonly image: string;
	readonly command: readonly string[];
	readonly env: readonly { readonly name: string; readonly value?: string }[];
	readonly lifecycle?: { readonly preStop: { readonly sleep: { readonly seconds: number } } };
}

interface Pod {
	readonly metadata: { readonly name: string; readonly uid: string };
	readonly spec: { readonly restartPolicy: string; readonly containers: readonly [Container] };
}

interface Started {
	readonly pod: Pod;
	readonly child: ChildProcess;
	readonly ended: Promise<unknown>;
	state?: 'ready' | 'Running' | 'Succeeded' | 'Failed' | 'deleted';
}

interface PodRunnerOptions {
	/** The URL of the pods of a namespace. */
	readonly pods: string;
	/** Has a directory for each image. */
	readonly directory: string;
	readonly secret: Readonly<Record<string, string>>;
}

/**
 * Stands in for the kubelet, which needs a container runtime. Runs the command of each pod with its variables, as a
 * process on its own loopback address, and reports its readiness.
 */
export class PodRunner implements AsyncDisposable {
	readonly #options: PodRunnerOptions;
	readonly #started = new Map<string, Started>();
	readonly #names: string[] = [];
	readonly #following: Promise<void>;
	#isOpen = true;

	constructor(options: PodRunnerOptions) {
		this.#options = options;
		this.#following = this.#follow();
	}

	get ready(): readonly {
		readonly name: string;
		readonly image: string;
		readonly address: string;
	}[] {
		return [...this.#started]
			.filter(([, { state }]) => state === 'ready')
			.map(([name, { pod }]) => ({
				name,
				image: pod.spec.containers[0].image,
				address: this.#addressOf(name),
			}));
	}

	async [Symbol.asyncDispose](): Promise<void> {
		this.#isOpen = false;
		await this.#following;
		for (const { child } of this.#started.values()) child.kill('SIGKILL');
		await Promise.all(this.#started.values().map(({ ended }) => ended));
	}

	async #follow(): Promise<void> {
		for (; this.#isOpen; await setTimeout(1_000)) {
			const { items } = (await (await fetch(this.#options.pods)).json()) as { items: Pod[] };
			for (const pod of items) if (!this.#started.has(pod.metadata.name)) this.#start(pod);
			const living = [...this.#started.values()].filter(({ state }) => state !== 'deleted');
			const isWanted = ({ pod }: Started) =>
				items.some(({ metadata }) => metadata.uid === pod.metadata.uid);
			await Promise.all(
				living.map((one) => (isWanted(one) ? this.#probe(one) : void this.#stop(one))),
			);
		}
	}

	#start(pod: Pod): void {
		const { directory, secret } = this.#options;
		const { name } = pod.metadata;
		const [{ image, command, env }] = pod.spec.containers;
		const local = (value = ''): string =>
			value
				.replace(/\$\(POD_IP\)|0\.0\.0\.0/, this.#addressOf(name))
				.replace('$(POD_NAME)', name)
				.replace(/^\/data/, join(directory, name))
				.replaceAll(/(?<==)([\w-]+)\.[\w-]+/g, (_, member) => this.#addressOf(member));
		const variables = env.map((one) => [one.name, secret[one.name] ?? local(one.value)]);
		const child = spawnWithUs([...FLOTILLA, ...command.slice(2)], {
			cwd: join(directory, image),
			env: { PATH: process.env.PATH, ...Object.fromEntries(variables) },
			stdio: ['ignore', 'ignore', 'inherit'],
		});
		this.#started.set(name, { pod, child, ended: once(child, 'exit') });
	}

	async #probe(one: Started): Promise<void> {
		const { pod, child } = one;
		const url = `http://${this.#addressOf(pod.metadata.name)}:9090/health/ready`;
		const isReady = await fetch(url).then(
			({ ok }) => ok,
			() => false,
		);
		const end = child.exitCode === 0 ? 'Succeeded' : 'Failed';
		const phase = pod.spec.restartPolicy === 'Never' && child.exitCode !== null ? end : 'Running';
		const state = isReady ? 'ready' : phase;
		if (state === one.state) return;
		one.state = state;
		const conditions = [
			{ type: 'Ready', status: isReady ? 'True' : 'False', lastTransitionTime: new Date() },
		];
		await fetch(`${this.#options.pods}/${pod.metadata.name}/status`, {
			method: 'PATCH',
			headers: { 'content-type': 'application/merge-patch+json' },
			body: JSON.stringify({ metadata: { uid: pod.metadata.uid }, status: { phase, conditions } }),
		});
	}

	async #stop(one: Started): Promise<void> {
		one.state = 'deleted';
		await setTimeout(1_000 * (one.pod.spec.containers[0].lifecycle?.preStop.sleep.seconds ?? 0));
		one.child.kill();
		await one.ended;
		this.#started.delete(one.pod.metadata.name);
	}

	#addressOf(name: string): string {
		if (!this.#names.includes(name)) this.#names.push(name);
		return `127.77.${process.pid % 256}.${this.#names.indexOf(name) + 1}`;
	}
}
