import type { Callable, Patches } from './patch.ts';
import { inside } from './run.ts';

const LOCALE = 'en-US';
const ZONE = '(Coordinated Universal Time)';

/** Classes of `Intl` whose first argument is an optional locale. */
const CLASSES = [
	'DateTimeFormat',
	'NumberFormat',
	'Collator',
	'PluralRules',
	'RelativeTimeFormat',
	'ListFormat',
	'Segmenter',
	'DurationFormat',
] as const;

/** Methods with an optional locale, and its position among the arguments. */
const METHODS: readonly (readonly [object, string, number])[] = [
	[Date.prototype, 'toLocaleString', 0],
	[Date.prototype, 'toLocaleDateString', 0],
	[Date.prototype, 'toLocaleTimeString', 0],
	[Number.prototype, 'toLocaleString', 0],
	[BigInt.prototype, 'toLocaleString', 0],
	[Array.prototype, 'toLocaleString', 0],
	[String.prototype, 'localeCompare', 1],
	[String.prototype, 'toLocaleUpperCase', 0],
	[String.prototype, 'toLocaleLowerCase', 0],
];

/** Makes English the default locale. Explicit locales are unchanged. */
export function patchLocale(patches: Patches): void {
	for (const name of CLASSES) {
		const original = (Intl as unknown as Record<string, Callable | undefined>)[name];
		if (original !== undefined) patches.value(Intl, name, withLocale(original));
	}
	for (const [target, name, place] of [...METHODS, ...temporalMethods()]) {
		patches.virtual(target, name, (_, args, original) => {
			if (args[place] === undefined) args[place] = LOCALE;
			return original();
		});
	}
	// Their results end with the name of the time zone in the machine's language.
	for (const name of ['toString', 'toTimeString']) {
		patches.virtual(Date.prototype, name, (_, _args, original) =>
			String(original()).replace(/\(.*\)$/, ZONE),
		);
	}
	patchNow(patches);
}

/** Returns the methods of Temporal that format for a locale. */
function temporalMethods(): typeof METHODS {
	return Object.getOwnPropertyNames(Temporal).flatMap((name) => {
		const { prototype } = Reflect.get(Temporal, name) as { readonly prototype?: object };
		return prototype === undefined ? [] : [[prototype, 'toLocaleString', 0] as const];
	});
}

function withLocale(original: Callable): Callable {
	const located = (args: unknown[]): unknown[] =>
		args[0] === undefined && inside() !== undefined ? [LOCALE, ...args.slice(1)] : args;
	return new Proxy(original, {
		apply: (target, self, args) => Reflect.apply(target, self, located(args)),
		construct: (target, args, newTarget) =>
			Reflect.construct(target, located(args), newTarget) as object,
	});
}

/** Makes formats without a given time use the clock of the process. */
function patchNow(patches: Patches): void {
	const { prototype } = Intl.DateTimeFormat;
	const present = (args: unknown[]): unknown[] => {
		const process = args[0] === undefined ? inside() : undefined;
		return process === undefined ? args : [Math.floor(process.wallMs())];
	};
	patches.getter(prototype, 'format', (_, original) => {
		const format = original() as Callable;
		return (...args: unknown[]) => format(...present(args));
	});
	patches.virtual(prototype, 'formatToParts', (_, args, original) => {
		[args[0]] = present(args);
		return original();
	});
}
