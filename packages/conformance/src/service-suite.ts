import { describe, test } from 'node:test';
import { commands } from './commands.ts';
import { contexts } from './contexts.ts';
import type { EngineUnderTest, Register } from './engine-under-test.ts';
import { events } from './events.ts';
import { exactValues } from './exact-values.ts';
import { idempotency } from './idempotency.ts';
import { migrations } from './migrations.ts';
import { newEvents } from './new-events.ts';

/**
 * Registers the tests for services, which every database must pass: migrations, commands,
 * idempotency keys, events, async contexts and exact values. Each test gets its own engine.
 */
export function serviceSuite(name: string, open: () => Promise<EngineUnderTest>): void {
	const register: Register = (title, scenario) => {
		test(title, async () => {
			const engine = await open();
			try {
				await scenario(engine);
			} finally {
				await engine.close();
			}
		});
	};
	describe(`services on ${name}`, () => {
		migrations(register);
		commands(register);
		idempotency(register);
		events(register);
		contexts(register);
		exactValues(register);
		newEvents(register);
	});
}
