/** Test files need no type annotations, so `npm run types` skips them. These ones assert types, and are checked because of their import here. */
import "./gateway/calls.test.ts";
import "./gateway/oidc.test.ts";
