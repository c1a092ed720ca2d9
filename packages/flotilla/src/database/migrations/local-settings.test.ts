import assert from 'node:assert/strict';
import { test } from 'node:test';
import { withLocalSettings } from './local-settings.ts';

test('the user, the role and custom parameters are set only for the transaction', () => {
	for (const [given, local] of [
		['SET ROLE bob;', 'set local ROLE bob;'],
		['set session role bob;', 'set local role bob;'],
		["set app.tenant = 'a';", "set local app.tenant = 'a';"],
		['SET SESSION AUTHORIZATION bob;', 'set local SESSION AUTHORIZATION bob;'],
		['set session session authorization bob;', 'set local session authorization bob;'],
	] as const) {
		assert.equal(withLocalSettings(given), local);
	}
});

test('other statements stay as they are', () => {
	const script = "set local role bob; set row_security = off; update users set role = 'set role';";
	assert.equal(withLocalSettings(script), script);
});
