import type { Chapter } from './bench.ts';
import type { Cost, Costs, Turns } from './cost.ts';
import { type Conditions, conditionsOf } from './machine.ts';
import type { OnFailure } from './run-bench.ts';

/** The subject whose figures are judged. */
export const OURS = 'Flotilla';

/** A benchmark of many different operations, with a row for each. */
export interface Survey extends Chapter {
	readonly parts: readonly Part[];
}

/** Rows that share their running systems. */
export interface Part {
	readonly name: string;
	readonly rows: readonly SurveyRow[];
	/** Returns the reason why it cannot run on this machine. */
	readonly missing?: () => string | undefined;
	/** Starts the systems, and offers each row to the session. */
	readonly measure: (session: Session) => Promise<void>;
}

export interface SurveyRow {
	readonly name: string;
	/** The figure of its ratio, which is that of the best peer over ours. Default: `cpuMs`. */
	readonly figure?: keyof Cost;
	/** The budget and the aim of that ratio. */
	readonly atLeast?: number;
	readonly aim?: number;
	/** Upper bounds of our own figures. */
	readonly limits?: readonly {
		readonly figure: keyof Cost;
		readonly atMost?: number;
		readonly aim?: number;
	}[];
}

export interface Session {
	/** Closes when the part ends. */
	readonly opened: AsyncDisposableStack;
	/** Whether the peers stay out. */
	readonly isAlone: boolean;
	/** Scales a number of operations or a duration to the effort of this run. The result is at least 1. */
	sized(full: number): number;
	/** Divides the operations of a full run into rounds, and scales them likewise. */
	turns(full: { warmUp: number; operations: number }): Turns;
	wants(row: SurveyRow): boolean;
	/** Measures a row, if it is wanted. Its failure does not end the part. */
	record(row: SurveyRow, measure: () => Promise<Costs>): Promise<void>;
}

export interface SurveyOptions {
	/** The share of the operations and durations of a full run. */
	readonly effort: number;
	readonly isAlone: boolean;
	readonly onFailure: OnFailure;
	/** Receives each row as soon as it is measured. */
	readonly onRow?: (measured: MeasuredRow) => void;
}

export interface MeasuredRow {
	readonly row: SurveyRow;
	readonly costs: Costs;
}

export interface SurveyResult {
	readonly survey: Survey;
	readonly conditions: Conditions;
	readonly measured: readonly MeasuredRow[];
	/** The parts that could not run, each with the reason. */
	readonly absent: readonly string[];
	readonly failures: readonly string[];
}

const ROUNDS = 10;

/** The same survey with only the rows whose name is wanted. */
export function withRows(isWanted: (name: string) => boolean, survey: Survey): Survey {
	const parts = survey.parts.map((part) => ({
		...part,
		rows: part.rows.filter(({ name }) => isWanted(name)),
	}));
	return { ...survey, parts: parts.filter(({ rows }) => rows.length > 0) };
}

/** Runs the parts one after another. A row or a part that fails leaves the results of the others. */
export async function runSurvey(survey: Survey, options: SurveyOptions): Promise<SurveyResult> {
	const { effort, isAlone, onFailure, onRow } = options;
	const conditions = await conditionsOf(survey);
	survey.prepare?.();
	const measured: MeasuredRow[] = [];
	const absent: string[] = [];
	const failures: string[] = [];
	const attempt = (name: string, work: () => Promise<void>) =>
		work().catch((cause: Error) => {
			const error = new Error(`${survey.name}: ${name}: ${cause.message}`, { cause });
			failures.push(error.message);
			onFailure(error);
		});
	const sized = (full: number) => Math.ceil(full * effort);
	const turns: Session['turns'] = ({ warmUp, operations }) => {
		const rounds = Math.min(sized(ROUNDS), sized(operations));
		return {
			warmUp: sized(warmUp),
			rounds,
			operationsInRound: Math.ceil(sized(operations) / rounds),
		};
	};
	for (const part of survey.parts) {
		const reason = part.missing?.();
		if (reason !== undefined) {
			absent.push(`${part.name}: ${reason}`);
			continue;
		}
		const wants = (row: SurveyRow) => part.rows.includes(row);
		const record: Session['record'] = (row, measure) =>
			attempt(row.name, async () => {
				if (!wants(row)) return;
				const one = { row, costs: await measure() };
				measured.push(one);
				onRow?.(one);
			});
		await attempt(part.name, async () => {
			await using opened = new AsyncDisposableStack();
			await part.measure({ opened, isAlone, sized, turns, wants, record });
		});
	}
	return { survey, conditions, measured, absent, failures };
}
