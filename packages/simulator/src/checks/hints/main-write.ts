import { isWriteOfApp, type RecordedStatement } from '../../recording/records.ts';
import { scalarsIn } from '../../recording/values.ts';

/** Whether a write is the purpose of its handler: it comes first, and has the whole input. Others may be optional. */
export function isMainWrite(write: RecordedStatement): boolean {
	const { statements, run } = write.transaction;
	if (statements.find(isWriteOfApp) !== write) return false;
	const parameters = write.statement.values.map(String);
	const fields = scalarsIn(run?.input);
	return fields.length > 0 && fields.every((value) => parameters.includes(String(value)));
}
