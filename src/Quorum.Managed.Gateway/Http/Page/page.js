"use strict";
// Shows what the path events says. All addresses are relative: a proxy may serve this page below a path of its own.
// A page that hears nothing says "unknown": an old "quorate" would be a wrong yes.

const heartbeatLimit = 12000;
// How long a stream may stay silent before the page opens another one. A connection can hang without an error.
const retryAfter = { [EventSource.CONNECTING]: 5000, [EventSource.OPEN]: heartbeatLimit, [EventSource.CLOSED]: 2000 };
// As many changes as the gateway keeps.
const mostChanges = 20;
// As many lines as quorum status has.
const mostProblems = 12;
const marks = { quorate: "✓", inquorate: "✕", unknown: "?" };
const words = { quorate: "Quorate", inquorate: "Not quorate", unknown: "Unknown" };

let last = null;
let lastHeard = now();
let events = null;
let lastAttempt = null;
let shownSince = null;
// What tells this tab from those of other nodes. It stays while corosync is gone.
let place = location.host + location.pathname.replace(/\/$/, "");

const element = id => document.getElementById(id);
const clock = text => new Date(text).toLocaleTimeString();
// The rest of an error is advice, which /status has.
const firstSentence = text => text.replace(/\. .*$/s, ".");
const texts = (...parts) => parts.map(part => document.createTextNode(part));
const date = text => new Date(text).toLocaleString();

// The viewer's clock can be set. The steady one cannot, but it stops while some machines sleep.
function now() {
  return { wall: Date.now(), steady: performance.now() };
}

function elapsed(moment) {
  return Math.max(Date.now() - moment.wall, performance.now() - moment.steady);
}

function set(id, text) {
  const target = element(id);
  if (target.textContent !== text) {
    target.textContent = text;
  }
}

function make(name, text, className) {
  const made = document.createElement(name);
  made.textContent = text;
  if (className) {
    made.className = className;
  }
  return made;
}

// Keeps the items that have not changed, even if they have moved, so that text in them stays selected.
function fill(id, items) {
  const list = element(id);
  [...list.children].filter(old => !items.some(item => item.isEqualNode(old))).forEach(old => old.remove());
  items.forEach((item, index) => {
    if (!item.isEqualNode(list.children.item(index))) {
      list.insertBefore(item, list.children.item(index));
    }
  });
  [...list.children].slice(items.length).forEach(old => old.remove());
}

// The same for items that keep their places and change in parts, as a row does with each new latency.
function update(parent, children) {
  children.forEach((child, index) => {
    const old = parent.childNodes.item(index);
    if (old === null) {
      parent.append(child);
    } else if (old.cloneNode(false).isEqualNode(child.cloneNode(false))) {
      update(old, [...child.childNodes]);
    } else {
      old.replaceWith(child);
    }
  });
  [...parent.childNodes].slice(children.length).forEach(old => old.remove());
}

function banner(state, detail) {
  element("banner").dataset.state = state;
  set("mark", marks[state]);
  set("state", words[state]);
  set("detail", detail);
  document.title = words[state] + " – " + place;
}

function detail(status) {
  const before = status.changes.findIndex(change => change.state !== status.state);
  if (status.state === "unknown") {
    // After a pause of the gateway, only the list of changes has the time at which its last answer expired.
    const since = before > 0 ? status.changes[before - 1].time : status.since;
    return "Unknown since " + date(since) + ": " + status.reasonText
      + (status.error ? ". " + firstSentence(status.error) : ".");
  }
  // This state may be older than the gateway. Quorum may also have been lost while the state was unknown.
  const sawItBegin = before >= 0 && (status.quorate || status.changes[before].state !== "unknown");
  return (sawItBegin ? "Since " : "At least since ") + date(status.since)
    + (status.changing ? ", and the membership is changing." : ".");
}

function linkText(link, member) {
  if (!link.up) {
    return "link " + link.number + " down";
  }
  if (!link.tested) {
    return "link " + link.number + (member ? " in use" : " not tested");
  }
  return "link " + link.number + " up"
    + (link.latencyMicroseconds === null ? "" : ", " + (link.latencyMicroseconds / 1000).toFixed(2) + " ms");
}

function showNodes(status) {
  const rows = status.nodes.map(node => {
    const row = document.createElement("tr");
    const name = make("th", (node.name || "node " + node.id) + (node.local ? " (this node)" : ""));
    name.scope = "row";
    // What Pacemaker adds: "standby", "not fenced yet: resources wait".
    const addition = node.pacemaker && node.pacemaker.text;
    const kind = node.state === "member" && !addition ? "good"
      : node.state === "member" || node.state === "unknown" ? "unsure" : "bad";
    const links = make("td", "");
    for (const link of node.links) {
      links.append(make("span", linkText(link, node.state === "member"),
        "link " + (!link.up ? "bad" : link.tested ? "good" : "unsure")));
    }
    if (node.links.length === 0) {
      links.textContent = node.local ? "–" : "not known";
    }
    const state = node.state + (addition ? ", " + addition : "");
    row.append(name, make("td", state, kind), make("td", node.votes === null ? "–" : String(node.votes)), links);
    return row;
  });
  if (rows.length === 0) {
    const row = document.createElement("tr");
    const cell = make("td", "Not known.");
    cell.colSpan = 4;
    row.append(cell);
    rows.push(row);
  }
  update(element("nodes"), rows);
  const missing = status.parts.filter(part => part.error !== null);
  element("missing").hidden = missing.length === 0;
  fill("missing", missing.map(part =>
    make("li", "Not known: " + part.name + ". " + firstSentence(part.error))));
}

// The lines of quorum status, and what the gateway itself cannot do.
function showProblems(status) {
  const problems = status.problems || [];
  const shown = problems.slice(0, problems.length > mostProblems ? mostProblems - 1 : mostProblems);
  const lines = shown.map(problem => make("li", problem.text + " See '" + problem.command + "'.",
    problem.kind.startsWith("earlier") ? "unsure" : "bad"));
  if (status.problemCount > shown.length) {
    lines.push(make("li",
      "There are " + (status.problemCount - shown.length) + " more problems. See 'quorum status --json'.", "bad"));
  }
  if (status.pacemaker && status.pacemaker.error && status.pacemaker.inUse) {
    lines.push(make("li", "Not known: Pacemaker. " + status.pacemaker.error, "unsure"));
  }
  for (const output of status.outputs.filter(each => each.error !== null)) {
    lines.push(make("li", "The gateway's output " + output.name + " does not work: " + output.error, "unsure"));
  }
  element("problems").hidden = lines.length === 0;
  fill("problems", lines);
}

// Pacemaker is asked less often than corosync, in a large cluster only every few minutes.
function showPacemaker({ pacemaker, time }) {
  const text = pacemaker === null ? ""
    : pacemaker.error === null ? "Pacemaker was asked at " + clock(Date.parse(time) - 1000 * pacemaker.ageSeconds) + "."
    : pacemaker.inUse ? "" : pacemaker.error;
  element("pacemaker").hidden = text === "";
  set("pacemaker", text);
}

// A node that is not quorate does not hear of a new leader, so the one that it knows may be a former one.
function leaderText(leader, status) {
  if (!status.quorate) {
    return "not known, because this node " + (status.state === "unknown" ? "may not be" : "is not") + " quorate.";
  }
  if (leader.node !== null) {
    return (leader.leadsHere ? "this node" : leader.name || "node " + leader.node) + ".";
  }
  if (leader.nobodyLeads) {
    return "nobody.";
  }
  return leader.error ? "not known. " + firstSentence(leader.error)
    : status.exclusive === false ? "not known, because this node is quorate without a majority."
    : "not known. See 'quorum leaders'.";
}

function leaderDetails(leader) {
  return leader.programLeads === false ? " Pacemaker has chosen it, but no program leads there."
    : leader.standbys === null ? ""
    : leader.standbys === 0 ? " No standby."
    : (leader.standbys === 1 ? " 1 standby" : " " + leader.standbys + " standbys")
      + (leader.standbysElsewhere === 0 ? " on the same node. No other node would take over." : ".");
}

// Dimming alone does not show that a sentence in the present tense is old.
function showSentences(status, isOld) {
  const mark = isOld ? "Last known: " : "";
  element("explanation").hidden = !status.explanation;
  update(element("explanation"), texts(mark, status.explanation || ""));
  element("leaders").hidden = status.leaders.length === 0;
  update(element("leaders"), status.leaders.map(leader => {
    const line = document.createElement("li");
    line.append(mark, "Leader of " + leader.election + ": " + leaderText(leader, status),
      status.quorate ? leaderDetails(leader) : "");
    return line;
  }));
}

function changeLine(time, text, className) {
  const item = document.createElement("li");
  const when = make("time", date(time));
  when.dateTime = time;
  item.append(when, make("span", text, className));
  return item;
}

function showChanges(status) {
  const lines = status.changes.map(change => {
    const ring = change.state === "unknown" ? ", last ring " : ", ring ";
    const what = words[change.state] + (change.reasonText ? " (" + change.reasonText + ")" : "")
      + (change.ringId ? ring + change.ringId + ", members " + change.members.join(" ") : "");
    return changeLine(change.time, what,
      change.state === "quorate" ? "good" : change.state === "inquorate" ? "bad" : "unsure");
  });
  if (lines.length < mostChanges) {
    lines.push(changeLine(status.gatewayStartedAt, "The gateway started, and knows nothing earlier"));
  }
  fill("changes", lines);
}

// What the state file and the command are told.
function leaseText(lease) {
  return lease.state === "unknown" ? "none: " + lease.reasonText : words[lease.state].toLowerCase();
}

// The field exclusive is null without quorum. With wait_for_all, even a majority can lack quorum.
function majorityText({ state, exclusive, votes }) {
  if (state === "inquorate") {
    return votes !== null && 2 * votes.total > votes.expected ? "–" : "no";
  }
  return exclusive === null ? "–" : exclusive ? "yes" : "no";
}

// The age grows between events too.
function showAge() {
  if (last === null || last.ageSeconds === null) {
    set("age", "–");
    return;
  }
  const seconds = last.ageSeconds + elapsed(lastHeard) / 1000;
  set("age", seconds < 120 ? seconds.toFixed(1) + " s ago" : Math.floor(seconds / 60) + " min ago");
}

function showState(status) {
  // An unknown state still has the members and the ring that corosync reported last.
  const isKnown = status.state !== "unknown";
  document.body.className = isKnown ? "" : "unconfirmed";
  banner(status.state, detail(status));
  set("members", isKnown && status.members.join(" ") || "–");
  set("ring", isKnown && status.ringId || "–");
  set("exclusive", majorityText(status));
  showSentences(status, false);
  showAge();
}

function showStatus(status) {
  if (status.localNode !== null) {
    place = (status.nodes.find(node => node.local)?.name || "node " + status.localNode)
      + (status.clusterName === null ? "" : " – " + status.clusterName);
  }
  showState(status);
  set("cluster", (status.clusterName === null ? "Cluster's name not known" : "Cluster " + status.clusterName)
    + (status.transport ? ", " + status.transport : "")
    + (status.localNode === null ? "" : ", seen by node " + status.localNode));
  set("votes", status.votes === null
    ? "–" : status.votes.total + " of " + status.votes.expected + ", quorum " + status.votes.quorum);
  element("lease-fact").hidden = status.lease === null;
  if (status.lease !== null) {
    set("lease", leaseText(status.lease));
  }
  showProblems(status);
  showPacemaker(status);
  showNodes(status);
  showChanges(status);
}

// A heartbeat has only some fields of the status. Each stream begins with a whole status.
function hear(message) {
  lastHeard = now();
  last = { ...last, ...JSON.parse(message.data) };
  return last;
}

function markAsOld() {
  document.body.className = "stale";
  if (last !== null) {
    showSentences(last, true);
  }
}

// The gateway is silent: what it said before may be over.
function lose() {
  markAsOld();
  banner("unknown", "Unknown since " + date(lastHeard.wall) + ": this page has no contact with the gateway"
    + (last === null ? "." : ". It last said: " + words[last.state].toLowerCase() + "."));
}

function connect() {
  lastAttempt = now();
  events = new EventSource("events");
  events.addEventListener("status", message => showStatus(hear(message)));
  events.addEventListener("heartbeat", message => showState(hear(message)));
  // The page opens the next stream itself, because a browser gives up for good after some failures.
  events.onerror = () => {
    events.close();
    lose();
  };
}

function watch() {
  if (document.hidden) {
    return;
  }
  showAge();
  if (Math.min(elapsed(lastHeard), elapsed(shownSince)) > heartbeatLimit) {
    lose();
  }
  if (Math.min(elapsed(lastHeard), elapsed(lastAttempt)) > retryAfter[events.readyState]) {
    events.close();
    connect();
  }
}

// A browser has only six connections to a host, so a hidden tab gives up its stream. It then claims no state.
function followVisibility() {
  events?.close();
  if (last !== null) {
    markAsOld();
  }
  banner("unknown", "Waiting for the gateway.");
  document.title = place;
  if (!document.hidden) {
    shownSince = now();
    connect();
  }
}

followVisibility();
setInterval(watch, 500);
document.addEventListener("visibilitychange", followVisibility);
