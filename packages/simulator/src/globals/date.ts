import type { Patches } from './patch.ts';
import { inside } from './run.ts';

/**
 * Makes `Date` and `Temporal.Now` use the clock of the machine. The time zone is UTC for all code.
 */
export function patchDate(patches: Patches): void {
	pinTimeZone(patches);
	const Real = Date;
	const realNow = Real.now;
	patches.value(Real, 'now', () => wallMs() ?? realNow());
	const Virtual = new Proxy(Real, {
		construct(target, args, newTarget) {
			const now = args.length === 0 ? wallMs() : undefined;
			return Reflect.construct(target, now === undefined ? args : [now], newTarget) as object;
		},
		apply(target) {
			const now = wallMs();
			return now === undefined ? target() : new target(now).toString();
		},
	});
	patches.value(Real.prototype, 'constructor', Virtual);
	patches.value(globalThis, 'Date', Virtual);
	patchTemporal(patches);
}

/** Returns the wall clock in whole milliseconds, as `Date` does. */
function wallMs(): number | undefined {
	const process = inside();
	return process === undefined ? undefined : Math.floor(process.wallMs());
}

function patchTemporal(patches: Patches): void {
	const patch = (
		name: string,
		virtual: (instant: Temporal.Instant, zone: string) => unknown,
	): void => {
		patches.virtual(Temporal.Now, name, (process, args) => {
			const microseconds = BigInt(Math.floor(process.wallMs() * 1_000));
			const [zone = 'UTC'] = args as [string?];
			return virtual(Temporal.Instant.fromEpochNanoseconds(microseconds * 1_000n), zone);
		});
	};
	patch('instant', (instant) => instant);
	patch('zonedDateTimeISO', (instant, zone) => instant.toZonedDateTimeISO(zone));
	patch('plainDateTimeISO', (instant, zone) => instant.toZonedDateTimeISO(zone).toPlainDateTime());
	patch('plainDateISO', (instant, zone) => instant.toZonedDateTimeISO(zone).toPlainDate());
	patch('plainTimeISO', (instant, zone) => instant.toZonedDateTimeISO(zone).toPlainTime());
	patch('timeZoneId', () => 'UTC');
}

/** Two dates half a year apart, so that daylight saving time is detected. */
const PROBES = [Date.UTC(2026, 0, 1), Date.UTC(2026, 6, 1)];

/** Sets the time zone, because results must not depend on the machine that runs the simulation. */
function pinTimeZone(patches: Patches): void {
	patches.value(process.env, 'TZ', 'UTC');
	if (PROBES.some((probe) => new Date(probe).getTimezoneOffset() !== 0)) {
		throw new TypeError('A thread cannot change the time zone. Start the process with TZ=UTC.');
	}
}
