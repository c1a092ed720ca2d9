import { ownStack } from './stack-frames.ts';
import { paintError, printable, type Style } from './terminal-text.ts';

type LogFields = Readonly<Record<string, unknown>>;

const styleOfLevel: Readonly<Record<string, Style>> = {
	debug: 'gray',
	info: 'green',
	warn: 'yellow',
	error: 'red',
};

/** The colour of a service is the same in every run. */
const SERVICE_STYLES: readonly Style[] = [
	'cyan',
	'magenta',
	'blue',
	'cyanBright',
	'magentaBright',
	'blueBright',
];

const SERVICE_WIDTH = 10;
/** How many digits of a trace id are shown: enough to distinguish the traces on a screen. */
const TRACE_DIGITS = 8;
/** Fields that the headline shows already, and ids that only tools need. */
const LEFT_OUT = new Set(['level', 'time', 'message', 'service', 'name', 'span_id', 'outcome']);
const HTTP_FIELDS = ['http_request_method', 'http_response_status_code', 'http_route', 'url_path'];

/**
 * Formats a log record for people: time, level, service, message, then the fields. Texts of several
 * lines, such as stacks, follow below.
 */
export function readableLine(record: LogFields): string {
	const { level, time, outcome } = record;
	const service = serviceOfRecord(record);
	const head = [
		paintError('dim', clockTime(String(time))),
		paintError(styleOfLevel[String(level)] ?? 'white', String(level).toUpperCase().padEnd(5)),
		paintError(styleOfService(service), printable(service.padEnd(SERVICE_WIDTH))),
		printable(headline(record)),
		...(outcome === undefined || outcome === 'ok'
			? []
			: [paintError('yellow', printable(String(outcome)))]),
	];
	const fields = Object.entries(record).filter(
		([name, value]) =>
			!LEFT_OUT.has(name) && !HTTP_FIELDS.includes(name) && !isMadeOf(record.trace_id, value),
	);
	const short = fields
		.filter(([, value]) => !isLong(value))
		.map((field) => printable(fieldText(field)));
	const long = fields.filter(([, value]) => isLong(value)).map(([, value]) => String(value));
	const line = [...head, ...(short.length === 0 ? [] : [paintError('dim', short.join(' '))])];
	return [line.join(' '), ...long.map(below)].join('\n');
}

/**
 * Whether an id contains its trace id: the default for request ids that the client does not choose.
 */
function isMadeOf(traceId: unknown, value: unknown): boolean {
	return typeof traceId === 'string' && String(value).startsWith(`${traceId}-`);
}

function isLong(value: unknown): boolean {
	return typeof value === 'string' && value.includes('\n');
}

function below(text: string): string {
	return ownStack(text)
		.split('\n')
		.map((line) => `    ${printable(line)}`)
		.join('\n');
}

/** The local time of day. */
function clockTime(time: string): string {
	const date = new Date(time);
	if (Number.isNaN(date.getTime())) return time;
	const two = (value: number): string => String(value).padStart(2, '0');
	const ms = String(date.getMilliseconds()).padStart(3, '0');
	return `${two(date.getHours())}:${two(date.getMinutes())}:${two(date.getSeconds())}.${ms}`;
}

/**
 * Returns the service of a record: `orders` for `orders@1/place` and `orders transaction`, the gateway
 * for a request.
 */
export function serviceOfRecord({ service, name, http_request_method: method }: LogFields): string {
	if (typeof service === 'string') return service;
	if (method !== undefined) return 'gateway';
	return typeof name === 'string' ? (/^[a-z0-9-]+(?=[@ ])/.exec(name)?.[0] ?? '') : '';
}

function styleOfService(service: string): Style {
	let sum = 0;
	for (const letter of service) sum = (sum * 31 + (letter.codePointAt(0) ?? 0)) % 65_521;
	return SERVICE_STYLES[sum % SERVICE_STYLES.length] ?? 'cyan';
}

function headline(record: LogFields): string {
	const { message, name, http_request_method: method } = record;
	if (method !== undefined) {
		const place = record.http_route ?? record.url_path ?? '';
		return `${method} ${place} ${record.http_response_status_code ?? ''}`.trimEnd();
	}
	const isSaid = name === undefined || String(name).endsWith(String(message));
	return isSaid ? String(message) : `${message} ${name}`;
}

function fieldText([name, value]: readonly [string, unknown]): string {
	if (name === 'duration_ms') return `${value} ms`;
	if (name === 'trace_id') return `trace=${String(value).slice(0, TRACE_DIGITS)}`;
	const text = typeof value === 'string' ? value : JSON.stringify(value);
	return `${name}=${/^[^\s"=]+$/.test(text) ? text : JSON.stringify(text)}`;
}
