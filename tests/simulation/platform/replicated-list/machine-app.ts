// The same list as a machine of four honest members.
import { type App, app, type Cryptography, type Service } from 'flotilla';
import { replicatedStateMachine } from 'flotilla/byzantine';
import { type FeatureFactory, feature } from 'flotilla/feature';
import { Lists } from './contract.ts';

const list = replicatedStateMachine(
	Lists,
	{ protocol: 'pbft', initial: { items: [] as string[] } },
	{
		queries: { read: ({ items }, _, { member }) => ({ member, items }) },
		commands: {
			append({ items }, { item }) {
				if (!items.includes(item)) items.push(item);
			},
			harm() {},
		},
	},
);

const keyOf = (name: string): string => name.padEnd(43, '_');

/** Nobody forges here, and Ed25519 would take most of a run's time. A signature only names its signer. */
const standIns: Pick<Cryptography, 'sign' | 'verify'> = {
	sign: ({ x }) => new Uint8Array(64).fill(x.charCodeAt('lists-'.length)),
	verify: ({ x }, _, signature) => signature[0] === x.charCodeAt('lists-'.length),
};

/** A simulation has the same settings for all machines, so a feature gives each member its own. */
const settings: FeatureFactory = ({ host, peers: { instance: member } }) => {
	Object.assign(host.crypto, standIns);
	const names = [1, 2, 3, 4].map((number) => `lists-${number}`);
	const members = Object.fromEntries(
		names.map((name) => [name, { address: `${name}:7500`, publicKey: keyOf(name) }]),
	);
	const own = { member, members, privateKey: keyOf(member), token: 'the token of the members' };
	return { environmentOf: () => ({ settings: own }) };
};

const unconfigured: Service = { ...list, settings: undefined };
const machineApp: App = app('lists', [unconfigured], {
	features: [feature({ name: 'settings', create: settings })],
});
export default machineApp;
