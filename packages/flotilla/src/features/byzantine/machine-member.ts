import {
	type PbftCall,
	type PbftClientEffects,
	type PbftEffects,
	type PbftMessage,
	type PbftRecord,
	pbft,
} from '@flotilla/protocols';
import { hex } from '../../context/hex.ts';
import { errorText } from '../../errors/error-text.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import type { FeatureParts } from '../../service/feature.ts';
import { CoreDriver } from '../consensus/core-driver.ts';
import { DiskLog } from '../consensus/disk-log.ts';
import { readIdentity, writeIdentity } from '../consensus/identity.ts';
import { MemberNetwork } from '../consensus/member-network.ts';
import type { MachineDefinition, StateMachineSettings } from './definition.ts';
import { Executor } from './executor.ts';
import { clientOf, Keyring, memberOf, type PartyMessage } from './keyring.ts';
import { Requests } from './requests.ts';

const warnEveryMs = 60_000;

type MemberOptions = MachineDefinition &
	StateMachineSettings &
	Pick<FeatureParts, 'host' | 'telemetry' | 'directory'>;

interface MemberParts extends MemberOptions {
	readonly network: MemberNetwork;
	readonly keyring: Keyring;
	readonly log: DiskLog;
	readonly records: readonly Uint8Array[];
}

/** One party of a machine: a member of PBFT, and the client that sends the calls of this process. */
export class MachineMember {
	readonly requests: Requests;
	readonly #network: MemberNetwork;
	readonly #keyring: Keyring;
	readonly #member: CoreDriver<PbftMessage, PbftRecord, never, PbftEffects>;
	readonly #client: CoreDriver<PbftMessage, PbftRecord, PbftCall, PbftClientEffects>;
	#view = 0;
	#warnedAtMs = -Infinity;

	/** @throws {FlotillaError} The settings, the address or the directory are unusable. */
	static async start(options: MemberOptions): Promise<MachineMember> {
		const addresses = Object.entries(options.members).map(([name, { address }]) => [name, address]);
		const network = await MemberNetwork.open(
			{ ...options, members: Object.fromEntries(addresses) },
			[4, 7],
		);
		try {
			const keyring = new Keyring(options.contract.name, {
				...options,
				crypto: options.host.crypto,
			});
			return new MachineMember({
				...options,
				network,
				keyring,
				...(await openLog(options, keyring)),
			});
		} catch (error) {
			await network.close();
			throw error;
		}
	}

	private constructor(parts: MemberParts) {
		const { host, network, keyring, member, log, contract } = parts;
		const members = [...network.members.keys()];
		const party = (self: string) => ({
			self,
			formats: pbft,
			clock: host.clock,
			send: (to: string, message: Uint8Array) => this.#send({ from: self, to, message }),
			failed: (error: unknown) => host.end(`its member of ${contract.name} failed`, error),
		});
		this.#network = network;
		this.#keyring = keyring;
		this.requests = new Requests({
			nonce: hex(host.crypto.randomBytes(8)),
			witnesses: (members.length + 2) / 3,
			step: (call) => this.#client.step(call),
		});
		this.#client = new CoreDriver({
			...party(clientOf(member)),
			core: pbft.createClient({ self: clientOf(member), members, signing: keyring }),
			drained: ({ replies }) => {
				for (const result of replies) this.requests.onResult(result);
			},
		});
		this.#member = new CoreDriver({
			...party(member),
			log,
			core: coreOf(parts),
			drained: ({ view }) => {
				if (view !== this.#view)
					network.log('warn', 'the primary changes', { group: contract.name, view });
				this.#view = view;
			},
		});
		network.handle('pbft', (body, { instance }) => {
			const letter = keyring.open(body);
			if (letter === undefined)
				this.#warn(instance, 'It is forged, or the lists of members differ.');
			else this.#receive(letter);
			return '';
		});
		this.#member.step({ kind: 'wake' });
	}

	async close(): Promise<void> {
		await Promise.all([this.#client.close(), this.#member.close(), this.#network.close()]);
	}

	#send(letter: PartyMessage): void {
		const to = memberOf(letter.to);
		// The handlers run the commands of all callers.
		if (to === this.#network.member) this.#network.host.clock.detach(() => this.#receive(letter));
		else this.#network.notify(to, 'pbft', this.#keyring.seal(letter));
	}

	#receive({ from, to, message: bytes }: PartyMessage): void {
		try {
			const input = { kind: 'message', from, message: pbft.messages.decode(bytes) } as const;
			if (to === this.#network.member) this.#member.step(input);
			else if (input.message.kind === 'reply') {
				this.requests.replied(memberOf(from), input.message.number);
				this.#client.step(input);
			}
		} catch (error) {
			this.#warn(from, errorText(error));
		}
	}

	#warn(from: string, error: string): void {
		const nowMs = this.#network.host.clock.monotonicMs();
		if (nowMs - this.#warnedAtMs < warnEveryMs) return;
		this.#warnedAtMs = nowMs;
		this.#network.log('warn', 'a message of a member was dropped', { from, error });
	}
}

function coreOf(parts: MemberParts) {
	const { host, network, keyring, member, records } = parts;
	const members = [...network.members.keys()];
	const threw = (operation: string, error: unknown): void => {
		network.log('error', 'a handler of a machine failed', { operation, error: errorText(error) });
		host.onHandlerError?.(operation, error);
	};
	return pbft.create({
		self: member,
		members,
		clients: members.map(clientOf),
		signing: keyring,
		machine: new Executor({ ...parts, crypto: host.crypto, threw }),
		records: records.map((record) => pbft.records.decode(record)),
		nowMs: host.clock.monotonicMs(),
	});
}

async function openLog(
	{ host, directory, contract, member }: MemberOptions,
	{ founders }: Keyring,
) {
	const place = { host, directory };
	const own = { group: contract.name, protocol: 'pbft', id: member, founders };
	const known = (await readIdentity(place, own))?.founders ?? [];
	if (known.length === 0) {
		await host.disk.makeDirectory(directory);
		await writeIdentity(place, { ...own, founders: [] });
		await DiskLog.create(place);
		await writeIdentity(place, own);
	} else if (`${known}` !== `${founders}`) {
		const message = `The directory ${directory} belongs to a group with other members or keys.`;
		throw new FlotillaError('FLOTILLA_DATA_MISMATCH', message);
	}
	const opened = await DiskLog.open(place);
	if (!('damage' in opened)) return opened;
	const message = `${opened.damage}. Move the directory away to fetch the state from the others; ${member} then counts as faulty until the next checkpoint.`;
	throw new FlotillaError('FLOTILLA_DISK_FAILED', message, { effect: 'none' });
}
