import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseSync, Visitor } from 'vite';
import { table } from './markdown.ts';
import { observe } from './telemetry/observation.ts';

let observation: ReturnType<typeof observe> | undefined;
/** The app runs once for all tables. */
function observed(): ReturnType<typeof observe> {
	observation ??= observe();
	return observation;
}

const code = (names: Iterable<string>): string =>
	[...names]
		.sort()
		.map((name) => `\`${name}\``)
		.join(', ');

export async function metrics(): Promise<string> {
	const text = (await observed()).metricTexts.join('\n');
	const families = new Map(
		[...text.matchAll(/^# HELP (\S+) (.*)\n# TYPE \S+ (\w+)$/gm)].map(
			([, name = '', help, type]) => {
				const series = text.match(new RegExp(`^${name}(?:_bucket|_sum|_count)?\\{.*`, 'gm')) ?? [];
				const labels = new Set(series.flatMap((line) => line.match(/(?<=[{,])\w+(?==")/g) ?? []));
				labels.delete('le');
				return [name, [`\`${name}\``, `${type}`, code(labels), `${help}`]];
			},
		),
	);
	// These appear only on a busy machine, so the page describes them apart.
	const names = [...families.keys()].filter((name) => !name.startsWith('flotilla_admission_'));
	const rows = names.sort().flatMap((name) => [families.get(name) ?? []]);
	return table('metric | type | labels | what it counts', rows, 7);
}

const SPANS: readonly (readonly [RegExp, string])[] = [
	[/^[A-Z]+(?: \/|$)/, 'an HTTP request, by its method and route'],
	[/^\S+@\d+\/\w+$/, 'a call of an operation; `client` on the side of a caller in another process'],
	[/ transaction$/, 'the transaction of a command, or of a subscriber, to its durable end'],
	[/ read$/, 'a snapshot'],
	[/ on \S+@\d+\/\w+$/, 'the delivery of an event to a subscriber'],
];

export async function spans(): Promise<string> {
	const rows = new Map<string, string[]>();
	// The last name in the alphabet is the example, so the order of recording does not matter.
	for (const { name, kind } of [...(await observed()).spans].sort((a, b) =>
		a.name < b.name ? -1 : 1,
	)) {
		const meaning = SPANS.find(([pattern]) => pattern.test(name))?.[1];
		if (meaning === undefined) throw new Error(`nothing explains the span ${name}`);
		rows.set(`${kind} ${meaning}`, [`\`${name}\``, kind, meaning]);
	}
	const sorted = [...rows.values()].sort(([a = ''], [b = '']) => (a < b ? -1 : 1));
	return table('span, for example | kind | what it is', sorted, 6);
}

const ACTIVITIES = ['request', 'call', 'transaction', 'read', 'delivery'];

export async function activities(): Promise<string> {
	const { records } = await observed();
	const rows = ACTIVITIES.map((message) => {
		const own = records.filter((record) => record.message === message);
		const good = own.find(({ fields }) => (fields.outcome ?? 'ok') === 'ok');
		if (good === undefined) throw new Error(`no successful ${message} was logged`);
		const names = new Set(own.flatMap(({ fields }) => Object.keys(fields)));
		for (const name of ['trace_id', 'span_id']) names.delete(name);
		const always = [...names].filter((name) => own.every(({ fields }) => name in fields));
		const sometimes = names.difference(new Set(always));
		const rest = sometimes.size === 0 ? '' : `; where it applies ${code(sometimes)}`;
		return [`\`${message}\``, good.level, code(always) + rest];
	});
	return table('message | level when all is well | fields', rows);
}

/** Lists the messages in the sources: many are logged only after a failure. */
export function messages(root: string): string {
	const files = globSync('packages/{flotilla,gateway,engines/*}/src/**/*.ts', {
		cwd: root,
		exclude: (name) => /\.test\.ts$|(?:^|\/)testing-/.test(name),
	});
	const found = new Map<string, string>();
	for (const file of files) {
		const text = readFileSync(join(root, file), 'utf8');
		const visitor = new Visitor({
			CallExpression({ callee, arguments: given }) {
				const name = text.slice(callee.start, callee.end);
				const literals = given.map((one) => (one.type === 'Literal' ? `${one.value}` : undefined));
				const [, method] = /\blog\.(debug|info|warn|error)$/.exec(name) ?? [];
				const [level = 'by how often it happened', message] = /\btelemetry\.log$/.test(name)
					? literals
					: [name === 'this.#log' ? 'warn' : method, literals[0]];
				const isLog = method !== undefined || /^this\.#log$|\btelemetry\.log$/.test(name);
				if (isLog && message && !ACTIVITIES.includes(message)) found.set(message, level);
			},
		});
		if (/\b#?log\b/.test(text)) visitor.visit(parseSync(file, text).program);
	}
	return table(
		'message | level',
		[...found].sort(([a], [b]) => (a < b ? -1 : 1)),
		5,
	);
}
