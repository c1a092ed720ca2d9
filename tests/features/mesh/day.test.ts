// The real members, data planes and decisions of the control plane, in the virtual time of the simulator. TLS is not
// simulated: `identify` verifies the same certificates.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { FlotillaError, Principal } from 'flotilla';
import type { LogRecord } from 'flotilla/engine';
import type { Operation } from 'flotilla/internal';
import { NodeCryptography } from 'flotilla/internal';
import type { TlsOptions } from 'flotilla/run';
import { ControlState } from '../../../packages/mesh/src/control/control-state.ts';
import type { ControlClient } from '../../../packages/mesh/src/control/messages.ts';
import { Snapshots } from '../../../packages/mesh/src/control/snapshots.ts';
import { newPrivateKey, publicKeyOf } from '../../../packages/mesh/src/identity/certificates.ts';
import { type Leaf, TrustStore } from '../../../packages/mesh/src/identity/trust-store.ts';
import { DataPlane } from '../../../packages/mesh/src/member/data-plane.ts';
import { Member, type StoredMember } from '../../../packages/mesh/src/member/member.ts';
import { clockOf } from '../../../packages/simulator/src/kernel/clock.ts';
import type { Kernel } from '../../../packages/simulator/src/kernel/kernel.ts';
import {
	pass,
	testingKernel,
	testingProcess,
} from '../../../packages/simulator/src/kernel/testing-kernel.ts';
import { contracts, Orders, Products, policy } from './testing-mesh.ts';

const MINUTE_MS = 60_000;
const HOUR_MS = 3_600_000;

class Machine {
	skewMs = 0;
	cutUntilMs = 0;
	readonly logs: LogRecord[] = [];
	readonly process;
	readonly host;

	constructor(kernel: Kernel, name: string) {
		this.process = {
			...testingProcess(kernel, name),
			wallMs: () => 1.8e12 + kernel.nowMs + this.skewMs,
		};
		const logs = {
			write: (record: LogRecord) => void this.logs.push(record),
			flush: async () => {},
		};
		this.host = {
			clock: clockOf(kernel, this.process),
			random: this.process.random,
			crypto: new NodeCryptography(),
			logs,
		};
	}

	get isCut(): boolean {
		return this.process.kernel.nowMs < this.cutUntilMs;
	}
}

class Control extends Machine {
	readonly parts = { host: this.host, policy, contracts, certificateMs: 24 * HOUR_MS };
	state = new ControlState(this.parts);
	readonly snapshots = new Snapshots(this.state.snapshot);
	readonly trust = new TrustStore(policy.domain, this.host.clock);

	tick(): void {
		this.state.tick();
		const { snapshot } = this.state;
		if (`${snapshot.authorities}` !== `${this.snapshots.latest.authorities}`)
			this.trust.trustOnly(snapshot.authorities);
		this.snapshots.publish(snapshot);
	}

	connect(from: Machine, { certificate }: TlsOptions): ControlClient {
		const closed = new AbortController();
		const cut = new Error('The network is cut.');
		let leaf: Leaf | undefined;
		const caller = (): string => {
			if (from.isCut) throw cut;
			leaf ??= this.trust.identify(certificate);
			assert.ifError(leaf.lapse());
			return leaf.name;
		};
		const { snapshots } = this;
		return {
			join: () => assert.fail(),
			delegate: () => assert.fail(),
			status: () => assert.fail(),
			renew: async ({ publicKey }) => ({ certificate: this.state.renew(caller(), publicKey) }),
			report: async (report) => this.state.report(caller(), report),
			async *follow() {
				for await (const change of snapshots.follow(closed.signal)) if (caller()) yield change;
			},
			close: () => closed.abort(),
		};
	}
}

class Service extends Machine {
	readonly member: Member;
	disk: StoredMember;

	constructor(control: Control, name: string) {
		super(control.process.kernel, name);
		const { state } = control;
		const privateKey = newPrivateKey();
		const identity = {
			privateKey,
			certificate: state.join(state.newToken([name]), publicKeyOf(privateKey)),
		};
		this.disk = { identity, snapshot: state.snapshot };
		this.member = new Member({
			host: this.host,
			plane: new DataPlane(identity, state.snapshot, this.host.clock),
			connect: (tls) => control.connect(this, tls),
			store: async (stored) => {
				this.disk = stored;
			},
			release: async () => {},
		});
		void this.member.register({ serves: [name], host: name, port: 1 });
	}

	/** Connects and calls. Returns the principal as the callee has it, or the code of the rejection. */
	call(
		{ member: { plane: callee } }: Service,
		operation: Operation,
		given: Principal,
	): Principal | string {
		const { plane } = this.member;
		const [from] = plane.self.services;
		const principal = { ...given };
		if (from === 'gateway') plane.authenticated(given);
		if (!plane.snapshot.instances.some(({ host }) => host === operation.service))
			return 'not listed';
		try {
			plane.identify(callee.identity.certificate);
			// The certificate on disk must work too, for a restart.
			const sender = callee.identify(this.disk.identity.certificate);
			callee.checkClaims(
				sender,
				{ from, principal, principalToken: plane.tokenOf(given) },
				operation,
			);
			return callee.denial(from, operation.service, operation.name)?.code ?? principal;
		} catch (error) {
			return (error as FlotillaError).code;
		}
	}
}

function open(seed: number) {
	const kernel = testingKernel({ seed });
	const control = new Control(kernel, 'control');
	control.trust.trustOnly(control.state.snapshot.authorities);
	const [gateway, orders, products] = [
		new Service(control, 'gateway'),
		new Service(control, 'orders'),
		new Service(control, 'products'),
	];
	const wait = async (minutes: number): Promise<void> => {
		for (let minute = 0; minute < minutes; minute++) {
			control.tick();
			await pass(kernel, MINUTE_MS);
		}
	};
	return { kernel, control, gateway, orders, products, wait };
}

const ada = { subject: 'ada', issuer: 'shop', scopes: [] };
const ask = Orders.operations.get('ask') as Operation;
const quote = Products.operations.get('quote') as Operation;
const where = Products.operations.get('where') as Operation;

for (const seed of [Number(process.env.FLOTILLA_SEED) || 1]) {
	test(`a day of jumping clocks, partitions and rotations lets in the allowed and nobody else, seed ${seed}`, async () => {
		const { kernel, control, gateway, orders, products, wait } = open(seed);
		const random = kernel.chance.stream('faults');
		const first = control.state.snapshot.authorities[0] ?? '';
		let earlier: Principal = ada;
		while (kernel.nowMs < 26 * HOUR_MS) {
			await wait(15);
			for (const machine of [control, gateway, orders, products]) {
				if (random.next() < 0.2) machine.skewMs = (random.next() - 0.5) * HOUR_MS;
				const isBack = kernel.nowMs > machine.cutUntilMs + 10 * MINUTE_MS;
				if (isBack && random.next() < 0.05)
					machine.cutUntilMs = kernel.nowMs + random.next() ** 2 * 10 * HOUR_MS;
			}
			if (random.next() < 0.1) control.state.rotate();
			if (random.next() < 0.05)
				control.state = new ControlState(control.parts, structuredClone(control.state.stored));
			const when = `after ${Math.round(kernel.nowMs / MINUTE_MS)} minutes`;
			const received = gateway.call(orders, ask, ada) as Principal;
			assert.deepEqual(received, ada, when);
			assert.deepEqual(orders.call(products, quote, received), ada, when);
			assert.equal(orders.call(products, where, received), 'FLOTILLA_FORBIDDEN', when);
			assert.equal(orders.call(products, quote, earlier), 'FLOTILLA_FORBIDDEN', when);
			earlier = received;
		}
		for (const machine of [gateway, orders, products]) machine.cutUntilMs = 0;
		await wait(10);
		assert.ok(!products.disk.snapshot.authorities.includes(first));
	});
}

test('a process without the control plane warns from half of its life on, and works until it expires', async () => {
	const { gateway, orders, products, wait } = open(1);
	const hasWarned = () => orders.logs.some(({ message }) => message.includes('half of its life'));
	await wait(2);
	orders.cutUntilMs = Infinity;
	await wait(717);
	assert.ok(!hasWarned());
	await wait(2);
	assert.ok(hasWarned());
	await wait(718);
	assert.deepEqual(orders.call(products, quote, gateway.call(orders, ask, ada) as Principal), ada);
	await wait(2);
	assert.equal(gateway.call(orders, ask, ada), 'FLOTILLA_IDENTITY_EXPIRED');
	assert.equal(orders.call(products, quote, ada), 'FLOTILLA_IDENTITY_EXPIRED');
	assert.deepEqual(gateway.call(products, quote, ada), ada);
});
