import { useLayoutEffect } from 'preact/hooks';
import { isReadOnly, signIn, token, useQuery } from '../state/api.ts';
import { Badge, Notice } from './elements.tsx';

export function SignIn() {
	const submit = (event: SubmitEvent): void => {
		event.preventDefault();
		signIn(String(new FormData(event.target as HTMLFormElement).get('token')).trim());
	};
	return (
		<main class="sign-in">
			<form class="card padded" onSubmit={submit}>
				<h1>Flotilla console</h1>
				<p>
					Sign in with a token of your app that has the scope <code>console:viewer</code> or{' '}
					<code>console:operator</code>. The collector keeps another one in the file{' '}
					<code>console-token</code> in its directory.
				</p>
				{token.value && (
					<Notice tone="bad">The token is invalid, has expired, or lacks the scope.</Notice>
				)}
				<label class="field">
					Token
					<input name="token" type="password" pattern="[ -~]+" required />
				</label>
				<button type="submit" class="primary">
					Sign in
				</button>
			</form>
		</main>
	);
}

/** The user who has signed in. */
export function Session() {
	const session = useQuery('session', {}, { everyMs: 60_000 }).value;
	useLayoutEffect(() => {
		isReadOnly.value = session?.role === 'viewer';
	}, [session]);
	const signOut = (): void => {
		signIn('');
		location.reload();
	};
	return (
		<>
			<span class="quiet">{session?.subject}</span>
			{isReadOnly.value && <Badge>read-only</Badge>}
			<button type="button" onClick={signOut}>
				Sign out
			</button>
		</>
	);
}
