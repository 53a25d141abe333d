// Package simulation tests the controller of package admission against a model of a sale, in virtual time. It is
// deterministic: the same scenario always gives the same result. The controller decides how many visitors to admit
// ("call") from the waiting room each second. A called visitor gets a turn: a limited time to open a shopping session.
// Start with Scenario and Run.
//
// The model is simplified. There is no Raft: a commit just takes a time that depends on its number of commands. All
// tickets are interchangeable, and there are no web pages. The model keeps what makes admission hard to control:
// visitors who do not show up, are slow or never pay; commands that queue up; periods without a leader; and the delay
// between admitting a visitor and the load that they cause.
package simulation
