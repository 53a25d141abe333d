# Run .ci/lint, which adds the build tags, the other modules, and the list of new files.
version: "2"

run:
  relative-path-mode: gitroot
  allow-serial-runners: true

issues:
  max-issues-per-linter: 0
  max-same-issues: 0

linters:
  default: standard # errcheck, govet, ineffassign, staticcheck and unused
  enable:
    - depguard
    - forbidigo
    - revive

  exclusions:
    generated: disable # govet checks generated files too, and .ci/lint does not count them as new
    rules:
      # These linters report only new files: .ci/lint puts their paths in place of the pattern.
      - linters: [errcheck, ineffassign, staticcheck, unused]
        path-except: .*
      # The keys of existing backups are X25519 keys, and must keep working.
      - linters: [staticcheck]
        text: 'SA1019: filippo\.io/age\.\w+X25519'

  settings:
    forbidigo:
      forbid:
        - pattern: ^rapid\.Check$
          msg: use soak.Check, which has a seed

    # Rules about direct imports. internal/testkit/tidy has those that also forbid indirect ones.
    depguard:
      rules:
        shipped-code:
          files:
            - $all
            - "!$test"
            - "!**/internal/testkit/**"
            - "!**/jepsen/**"
            - "!**/{client,mail,wallet,disk,payment}test/*.go"
          deny:
            - pkg: testing
              desc: shipped code imports no test code; package memfolder has files in memory
            - pkg: net/http/httptest
              desc: shipped code imports no test code; localcluster.StartHTTP serves on loopback

        email-addresses:
          files:
            - $all
            - "!$test"
            - "!**/client/email/address.go"
            - "!**/internal/document/mail/envelope/envelope.go" # the name in a sender's setting
            - "!**/internal/document/mail/mailtest/server.go" # whole messages
            - "!**/cmd/internal/serve/domain.go" # the shop's own domain
          deny:
            - pkg: net/mail
              desc: use email.Parse
            - pkg: golang.org/x/net/idna
              desc: use email.Parse

        # The dashboard reaches the cluster only through operations. "$" leaves out the packages below a path.
        dashboard:
          files:
            - "**/internal/office/dashboard/*.go"
            - "!$test"
          deny:
            - pkg: github.com/holdfast-db/holdfast/client$
              desc: &operation call an operation of package organizer or pagedata
            - pkg: github.com/holdfast-db/holdfast/client/admin$
              desc: *operation
            - pkg: github.com/holdfast-db/holdfast/rpc
              desc: *operation
            - pkg: github.com/holdfast-db/holdfast/internal/protocol/conn$
              desc: *operation
            - pkg: github.com/holdfast-db/holdfast/internal/protocol/command$
              desc: *operation
            - pkg: github.com/holdfast-db/holdfast/internal/protocol/query$
              desc: *operation
            - pkg: github.com/holdfast-db/holdfast/internal/office/eventplan$
              desc: *operation
            - pkg: github.com/holdfast-db/holdfast/internal/office/eventcheck$
              desc: *operation
            - pkg: github.com/holdfast-db/holdfast/internal/office/ordersearch$
              desc: *operation

    revive:
      rules:
        - name: package-comments
        - name: package-naming # a name says what the package is for, unlike util, common, misc, types and these
          arguments:
            - user-defined-bad-names: [base, helper, helpers, lib, manager, models]
              skip-collision-with-common-std: true
