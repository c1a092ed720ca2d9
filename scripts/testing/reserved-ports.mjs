// Tests close a server, and then expect its port to reject connections or to be free for a restart. But Linux gives
// that port to about one in 7,000 later calls of `listen(0)`, in any process. So a closed server leaves a socket behind
// that is bound but does not listen: the kernel does not choose its port, and a server that names the port still gets it,
// if it sets SO_REUSEADDR as Node does.
import net from 'node:net';

/** Beyond this number, the oldest reservation ends. */
const RESERVED_MAX = 256;
/** Where the ports that Linux chooses begin, by default. */
const EPHEMERAL_MIN = 32_768;

const reserved = [];

function reserve({ address, port }) {
	try {
		reserved.push(new net.BoundSocket({ host: address, port }));
	} catch (error) {
		// Another server shares the port, and still listens.
		if (error.code !== 'EADDRINUSE') throw error;
	}
	if (reserved.length > RESERVED_MAX) reserved.shift().close();
}

// Other systems would not let a server take a reserved port. Node has `BoundSocket` since 26.4.
if (process.platform === 'linux' && net.BoundSocket !== undefined) {
	const { close } = net.Server.prototype;
	net.Server.prototype.close = function (...args) {
		const address = this.address();
		close.apply(this, args);
		if (address?.port >= EPHEMERAL_MIN) reserve(address);
		return this;
	};
}
