// The same list as a machine of four honest members.
import { createPrivateKey } from 'node:crypto';
import { type App, app, machine, type Service } from 'flotilla';
import type { FeatureFactory } from 'flotilla/run';
import { Lists } from './contract.ts';

const list = machine(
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

/** Makes a key of a name, in PKCS #8 (RFC 8410). */
function keyOf(name: string) {
	const key = Buffer.concat([
		Buffer.from('302e020100300506032b657004220420', 'hex'),
		Buffer.alloc(32, name),
	]);
	return createPrivateKey({ key, format: 'der', type: 'pkcs8' }).export({ format: 'jwk' });
}

/** A simulation has the same settings for all machines, so a feature gives each member its own. */
const settings: FeatureFactory = ({ peers: { instance: member } }) => {
	const names = [1, 2, 3, 4].map((number) => `lists-${number}`);
	const members = Object.fromEntries(
		names.map((name) => [name, { address: `${name}:7500`, publicKey: keyOf(name).x }]),
	);
	const own = { member, members, privateKey: keyOf(member).d, token: 'the token of the members' };
	return { environmentOf: () => ({ settings: own }) };
};

const unconfigured: Service = { ...list, settings: undefined };
const machineApp: App = app('lists', [unconfigured], { features: [settings] });
export default machineApp;
