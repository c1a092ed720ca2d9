/** The databases on which the soak can run: one PostgreSQL server, or a group that replicates them by a protocol. */
export const engines = ['postgres', 'raft', 'paxos'] as const;

export type Engine = (typeof engines)[number];

/** The services of each kind of process on PostgreSQL. */
export const servicesOf = {
	orders: ['orders'],
	stock: ['products', 'users', 'cards'],
	money: ['payments', 'wallets', 'visits', 'mailer'],
} as const;

export const allServices: readonly string[] = Object.values(servicesOf).flat();

export const members = ['member-a', 'member-b', 'member-c'] as const;

/** A process of the shop. */
export interface Instance {
	readonly name: string;
	/** None for a gateway. */
	readonly services: readonly string[];
	readonly variables: Readonly<Record<string, string>>;
}

/** The most ports that a topology takes. */
export const PORTS = 11;

/** Returns two gateways, and two instances of each service or three members with all of them. */
export function instancesOf(engine: Engine, freePorts: readonly number[]): readonly Instance[] {
	const ports = [...freePorts];
	const port = (): string => `${ports.pop()}`;
	const gateways = ['gateway-a', 'gateway-b'].map((name) => ({
		name,
		services: [],
		variables: { FLOTILLA_SERVE: 'none', FLOTILLA_PORT: port() },
	}));
	return [...(engine === 'postgres' ? onServer(port) : inGroup(engine, port)), ...gateways];
}

function onServer(port: () => string): readonly Instance[] {
	return Object.entries(servicesOf).flatMap(([kind, services]) =>
		['a', 'b'].map((letter) => ({
			name: `${kind}-${letter}`,
			services,
			variables: {
				FLOTILLA_SERVE: services.join(),
				FLOTILLA_LISTEN: `127.0.0.1:${port()}`,
				FLOTILLA_DATABASE: process.env.FLOTILLA_POSTGRES_URL ?? '',
			},
		})),
	);
}

/** A member also has a gateway. No customer uses it, so the loss of one member excuses no call. */
function inGroup(protocol: Engine, port: () => string): readonly Instance[] {
	const addresses = members.map((name) => `${name}=127.0.0.1:${port()}`).join();
	return members.map((name) => ({
		name,
		services: allServices,
		variables: {
			FLOTILLA_MEMBER: name,
			FLOTILLA_MEMBERS: addresses,
			FLOTILLA_PROTOCOL: protocol,
			FLOTILLA_LISTEN: `127.0.0.1:${port()}`,
			FLOTILLA_PORT: port(),
		},
	}));
}
