import { signIn, token } from '../state/api.ts';
import { Notice } from './elements.tsx';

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
					Sign in with a token that has the scope <code>operator</code>. The collector keeps one in
					the file <code>console-token</code> in its directory.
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
