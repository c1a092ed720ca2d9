import type { Core, Input, Member } from '../core/core.ts';
import { Outbox } from '../core/outbox.ts';
import { limits } from '../limits.ts';
import { Group } from './group.ts';
import type { PbftMessage, PbftRecord, Reply } from './messages.ts';
import type { PbftCall, PbftClientEffects, PbftParty } from './protocol.ts';
import { Tally } from './tally.ts';

/** Repeats a signed request to all members until f + 1 send the same reply (section 4.1). */
export class Client implements Core<Input<PbftMessage> | PbftCall, PbftClientEffects> {
	readonly #group: Group;
	readonly #outbox = new Outbox<PbftMessage, PbftRecord>();
	readonly #responses: { number: number; result: Uint8Array }[] = [];
	#number = 0;
	#call: { readonly request: PbftMessage; readonly replies: Tally; sendAtMs: number } | undefined;

	constructor(options: PbftParty) {
		this.#group = new Group(options);
	}

	step(nowMs: number, input: Input<PbftMessage> | PbftCall): void {
		if (input.kind === 'call') this.#begin(input);
		else if (input.kind === 'message' && input.message.kind === 'reply') {
			this.#count(input.from, input.message);
		}
		if (this.#call === undefined || nowMs < this.#call.sendAtMs) return;
		this.#call.sendAtMs = nowMs + this.#group.tuning.repeatMs;
		for (const member of this.#group.members) this.#outbox.send(member, this.#call.request);
	}

	drain(): PbftClientEffects {
		const responses = this.#responses.splice(0);
		return Object.assign(this.#outbox.drain(this.#call?.sendAtMs ?? Infinity), {
			replies: responses,
		});
	}

	#begin({ number, operation }: PbftCall): void {
		if (number <= this.#number) {
			throw new TypeError(`Call ${number} was not sent: its number must be above ${this.#number}.`);
		}
		if (operation.length > limits.operationBytes) {
			throw new TypeError(
				`Call ${number} was not sent: it exceeds ${limits.operationBytes} bytes.`,
			);
		}
		const statement = { kind: 'request', client: this.#group.self, number, operation } as const;
		const request = { ...statement, signature: this.#group.sign(statement) };
		this.#number = number;
		this.#call = { request, replies: new Tally(), sendAtMs: -Infinity };
	}

	#count(from: Member, { number, result }: Reply): void {
		const { members, signing, witnesses } = this.#group;
		if (this.#call === undefined || number !== this.#number || !members.includes(from)) return;
		const digest = signing.digest(result);
		this.#call.replies.add(from, { digest });
		if (this.#call.replies.votesFor(digest).length < witnesses) return;
		this.#responses.push({ number, result });
		this.#call = undefined;
	}
}
