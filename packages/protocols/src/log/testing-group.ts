import assert from 'node:assert/strict';
import type { Member } from '../core/core.ts';
import { type Filter, Stage } from '../core/testing-stage.ts';
import type { LogCore, LogEffects, LogInput, LogProtocol, Proposal, Tuning } from './protocol.ts';

export function proposal(id: string, base = '', sizeBytes = 1): Proposal {
	return { kind: 'propose', id, base, data: new Uint8Array(sizeBytes) };
}

/** A stage with a replicated log, whose founders have the one-letter names in `names`. */
export function groupOf<M, R>(
	protocol: LogProtocol<M, R>,
	names: string,
	tuning: Partial<Tuning> = {},
) {
	const stage = new Stage<M, R, LogInput<M>, LogEffects<M, R>, LogCore<M, R>>(
		protocol,
		(self, records, nowMs) =>
			protocol.create({ self, founders: [...names], records, nowMs, random: () => 0, tuning }),
	);
	const status = (name: Member) => stage.of(name).core.inspect();
	const decided = (name: Member) => stage.of(name).effects.flatMap((effects) => effects.decided);
	/** Lets so much time pass that all leaders are forgotten, and wakes only this member. */
	const timeOut = (name: Member): void => {
		if (status(name).role === 'leader') stage.wake(name, 1_000);
		stage.wake(name, 1_000);
	};
	return Object.assign(stage, {
		status,
		timeOut,
		applied: (name: Member) => decided(name).flatMap(({ id, data }) => (data ? [id] : [])),
		readable: (name: Member) => stage.of(name).effects.flatMap(({ readable }) => readable),
		rejection: (name: Member, input: LogInput<M>) => stage.step(name, input).rejected[0]?.reason,
		/** Campaigns twice if the first attempt only teaches the member that it is behind. */
		elect(name: Member, passes?: Filter<M>): void {
			for (let attempts = 0; attempts < 2; attempts++) {
				timeOut(name);
				stage.deliver(passes);
				if (status(name).role === 'leader') return;
			}
			throw new Error(`The schedule did not make ${name} the leader.`);
		},
		/** Runs enough heartbeats of a leader to repair any loss. */
		beat(name: Member, passes?: Filter<M>): void {
			for (let beats = 0; beats < 4; beats++) {
				stage.wake(name, 50);
				stage.deliver(passes);
			}
		},
		assertAgreement(): void {
			const all = [...names].flatMap(decided);
			for (const [index, entries] of Map.groupBy(all, ({ position }) => position.index)) {
				assert.equal(new Set(entries.map(({ id }) => id)).size, 1, `entry ${index} differs`);
			}
		},
	});
}
