package dashboard

var SearchTimeMax = &searchTimeMax
