export type Engine = 'SQLite' | 'replicated' | 'PostgreSQL';

/** A command that an operator types. */
export interface Start {
	readonly command: string;
	/** Its one service, or `gateway`. Default: the whole app. */
	readonly part?: string;
	readonly member?: string;
}

export interface Way {
	readonly starts: readonly Start[];
	/** The instances of the service `desk`. */
	readonly instances: number;
	/** Whether it joins a separate control plane instead of running one. */
	readonly joins: boolean;
}

export const MEMBERS = ['a', 'b', 'c'];

function run(command: string, instances: number, engine: Engine): Way {
	if (engine !== 'replicated') return { starts: [{ command }], instances, joins: false };
	// One member shows a rejection as well as three.
	const members = instances > 1 ? MEMBERS.slice(0, 1) : MEMBERS;
	return { starts: members.map((member) => ({ command, member })), instances: 3, joins: true };
}

export const ways: Readonly<Record<string, (engine: Engine) => Way>> = {
	'`run`': (engine) => run('run', 1, engine),
	'`run --cpus 2`': (engine) => run('run --cpus 2', 2, engine),
	'`run --serve` for each service': (engine) => ({
		starts: ['desk', 'archive', 'gateway'].map((part, index) => ({
			command: `run --serve ${part === 'gateway' ? 'none' : part}`,
			part,
			...(engine === 'replicated' && { member: MEMBERS[index] as string }),
		})),
		instances: 1,
		joins: true,
	}),
	'`up`': (engine) => ({
		starts: [{ command: 'up' }],
		instances: engine === 'replicated' ? 3 : 1,
		joins: false,
	}),
	'`up --instances`': () => ({
		starts: [{ command: 'up --instances desk=2' }],
		instances: 2,
		joins: true,
	}),
};
