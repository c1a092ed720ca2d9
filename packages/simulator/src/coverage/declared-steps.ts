import { withoutComments } from '../recording/without-comments.ts';

/** A step that the code of a saga names, whether or not a run reaches it. */
export interface DeclaredStep {
	readonly name: string;
	readonly isCompensable: boolean;
}

const STEP_CALL = /\.(?:step|tx)\(/;
const LITERAL_NAME = /^\s*(['"])((?:(?!\1).)+)\1\s*,/;
const COMPENSATION = /[{,]\s*(?:async\s+)?compensate(?:With)?\s*[:(,}]/;

/** Finds the steps with literal names in the source of a function. It does not see those of the functions that it calls. */
export function declaredSteps(source: string): readonly DeclaredStep[] {
	const [, ...calls] = withoutComments(source).split(STEP_CALL);
	return calls.flatMap((call) => {
		const name = LITERAL_NAME.exec(call)?.[2];
		return name === undefined ? [] : { name, isCompensable: COMPENSATION.test(call) };
	});
}
