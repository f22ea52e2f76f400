/**
 * Keeps the keyboard's place when the focused control is disabled, removed or drawn again. A browser would put the
 * focus back at the top of the page.
 *
 * The focus waits on the nearest element around the control, and returns to the control or to its replacement.
 */

type Place = { readonly control: HTMLElement; readonly label: string; readonly around: readonly HTMLElement[] };

export function keepFocus(root: HTMLElement): void {
  let place: Place | undefined;
  let shelter: HTMLElement | undefined;
  root.addEventListener("focusin", ({ target }) => {
    if (target instanceof HTMLElement && target !== shelter)
      place = { control: target, label: labelOf(target), around: ancestorsOf(target) };
  });
  root.addEventListener("pointerdown", ({ target }) => {
    if (!(target instanceof Node && place?.control.contains(target))) place = undefined;
  });
  const restore = (): void => {
    const active = document.activeElement;
    const isLost = active === root || active === shelter || active?.matches(":disabled") === true;
    if (place === undefined || !isLost) return;
    const nearest = place.around.find(({ isConnected }) => isConnected) ?? root;
    const control = isUsable(place.control) ? place.control : replacementIn(nearest, place);
    if (control === undefined) {
      shelter = nearest;
      if (!nearest.hasAttribute("tabindex")) nearest.tabIndex = -1;
    }
    // After a click, a browser would not show where the focus has gone.
    (control ?? nearest).focus({ preventScroll: true, focusVisible: true });
  };
  new MutationObserver(restore).observe(root, { subtree: true, childList: true, attributeFilter: ["disabled"] });
}

/** If several controls look like the lost one, the next key might press a wrong one. */
function replacementIn(within: HTMLElement, { control, label }: Place): HTMLElement | undefined {
  const alike = [...within.querySelectorAll<HTMLElement>(control.tagName)].filter((one) => labelOf(one) === label);
  return alike.length === 1 ? alike.find(isUsable) : undefined;
}

function isUsable(control: HTMLElement): boolean {
  return control.isConnected && !control.matches(":disabled");
}

function labelOf(control: HTMLElement): string {
  return control.getAttribute("name") ?? control.textContent ?? "";
}

function ancestorsOf({ parentElement }: HTMLElement): HTMLElement[] {
  return parentElement === null ? [] : [parentElement, ...ancestorsOf(parentElement)];
}
