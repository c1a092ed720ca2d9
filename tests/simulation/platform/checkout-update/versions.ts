import { type App, app, type Saga, type Service } from 'flotilla';
import shop from '../../../../examples/shop/app/src/app-by-saga.ts';

type Steps = Pick<Saga<never, never>, 'step' | 'sleep' | 'patched'>;

interface WithSagas {
	saga(work: (s: Steps) => Promise<unknown>): Promise<unknown>;
}

/**
 * The shop whose checkout screens an order first if `isScreened`. All versions let an order rest for a second before they
 * check it out, so that many are in flight.
 */
export function shopVersion(isScreened: (s: Steps) => boolean): App {
	const changed = (environment: WithSagas): WithSagas => ({
		...environment,
		saga: (checkOut) =>
			environment.saga(async (s) => {
				if (isScreened(s)) await s.step('screen', () => {});
				await s.sleep('rest', 1_000);
				return checkOut(s);
			}),
	});
	const services = shop.services.map(
		(one): Service =>
			one.contract.name === 'orders'
				? { ...one, implement: (environment) => one.implement(changed(environment) as never) }
				: one,
	);
	return app(shop.name, services);
}
