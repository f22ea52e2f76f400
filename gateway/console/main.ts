import { h, render } from "preact";
import { App } from "./app.ts";
import { keepFocus } from "./keep-focus.ts";

keepFocus(document.body);
render(h(App, null), document.body);
